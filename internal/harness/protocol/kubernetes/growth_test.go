package kubernetes_test

import (
	"fmt"
	"testing"
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/trial"
)

func TestGrowingAnnotationIsListed(t *testing.T) {
	const format = `{"metadata":{"name":"job","resourceVersion":%q,"annotations":{"done":%q}}}`
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	for item, want := range map[string]string{"id,": "grows", ".id": "grows", "9": ""} {
		wiretest.RequireListed(t, want, wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			for stored := false; !stored; {
				old := field(send(p, "GET", job, ""), "metadata")
				body := fmt.Sprintf(format, old.Get("resourceVersion").Str, old.Get("annotations.done").Str+item)
				stored = field(send(p, "PUT", job, body), "kind").Str == "Lease"
			}
		}))
	}
}
