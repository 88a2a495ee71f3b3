package kubernetes_test

import (
	"fmt"
	"testing"
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
	"locksim/models/kubernetes"
	"locksim/trial"
)

func TestStoredVersionIsNotCompared(t *testing.T) {
	thorough.Only(t)
	servers := trial.Spec{System: kubernetes.LeaderElection{}}
	wiretest.RequireTokenMayBeStored(t, servers, func(p *guesttest.Process) (string, string, func()) {
		send(p, "POST", leases, lease("", ""))
		for ; ; p.Sleep(300 * time.Millisecond) {
			found := send(p, "GET", job, "")
			if field(found, "spec.holderIdentity").Str != "" {
				continue
			}
			if own := send(p, "PUT", job, lease(p.Name(), found)); field(own, "spec").Exists() {
				return field(own, "metadata.resourceVersion").Str, p.Name(), func() { send(p, "PUT", job, lease("", own)) }
			}
		}
	})
}

func TestVersionsThatAreRankedAsTextAreInconclusive(t *testing.T) {
	thorough.Only(t)
	wiretest.RequireVersionsGainDigits(t, trial.Spec{System: kubernetes.LeaderElection{}}, func(p *guesttest.Process) string {
		created := send(p, "POST", leases, fmt.Sprintf(`{"metadata":{"name":"note-%d"}}`, p.Wall().Milliseconds()))
		return field(created, "metadata.resourceVersion").Str
	})
}
