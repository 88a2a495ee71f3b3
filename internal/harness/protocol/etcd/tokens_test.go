package etcd_test

import (
	"fmt"
	"testing"
	"time"

	"locksim/internal/harness/protocol/pb"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
	"locksim/models/etcd"
	"locksim/trial"
)

func TestStoredRevisionIsNotCompared(t *testing.T) {
	thorough.Only(t)
	wiretest.RequireTokenMayBeStored(t, trial.Spec{System: etcd.Etcd{}}, func(p *guesttest.Process) (string, string, func()) {
		c := dial(t, p, "n1")
		lease := c.call("Lease/LeaseGrant", pb.Int(1, 10)).message.Int(2)
		own := fmt.Sprintf("lock/%x", lease)
		queue, first := pair("lock/", "lock0"), sorted(1, 2)+pb.Int(3, 1)
		ticket := c.call("KV/Txn", ifMissing(own)+thenPut(key(own)+leased(lease))+thenGet(queue+first)).message.Child(1).Int(3)
		for c.call("KV/Range", queue+first).message.Child(2).Int(2) != ticket {
			p.Sleep(300 * time.Millisecond)
		}
		return fmt.Sprint(ticket), own, func() { c.call("KV/DeleteRange", key(own)) }
	})
}

func TestRevisionThatIsStoredAsTextIsListed(t *testing.T) {
	for format, want := range map[string]string{`{"token":"%d"}`: "etcd revisions", `{"token":%d}`: "", `{"token":"%020d"}`: ""} {
		wiretest.RequireListed(t, want, simulate(t, "", func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			lease := c.call("Lease/LeaseGrant", pb.Int(1, 10)).message.Int(2)
			revision := c.call("KV/Txn", ifMissing("lock")+thenPut(key("lock")+leased(lease))).message.Child(1).Int(3)
			c.call("KV/Put", pair("doc", fmt.Sprintf(format, revision)))
		}))
	}
}

func TestRevisionsThatAreRankedAsTextAreInconclusive(t *testing.T) {
	thorough.Only(t)
	wiretest.RequireVersionsGainDigits(t, trial.Spec{System: etcd.Etcd{}}, func(p *guesttest.Process) string {
		return fmt.Sprint(dial(t, p, "n1").call("KV/Put", pair("doc", "a")).message.Child(1).Int(3))
	})
}
