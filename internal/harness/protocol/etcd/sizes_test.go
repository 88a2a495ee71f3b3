package etcd_test

import (
	"strings"
	"testing"
	"time"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models/etcd"
	"locksim/trial"
)

func TestGrowingValueIsListed(t *testing.T) {
	for item, want := range map[string]string{"id,": "grows", "9": ""} {
		items := 0
		spec := trial.Spec{System: etcd.Etcd{}, Horizon: 30 * time.Second}
		wiretest.RequireListed(t, want, wiretest.SimulatePair(t, spec, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			for range 2 {
				items++
				c.call("KV/Put", pair("done", strings.Repeat(item, items)))
			}
		}))
	}
}
