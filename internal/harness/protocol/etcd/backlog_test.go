package etcd_test

import (
	"fmt"
	"testing"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models/etcd"
	"locksim/trial"
)

func requireListedAfter(t *testing.T, want string, transactions ...pb.Message) {
	t.Run(want, func(t *testing.T) {
		spec, o := trial.Spec{System: etcd.Etcd{}, Horizon: time.Minute}, process.Options{Lock: evidence.Patterns{"lock*"}, Unmarked: true}
		wiretest.RequireListed(t, want, wiretest.SimulateWith(t, spec, "", o, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			for _, each := range transactions {
				c.call("KV/Txn", each)
			}
		}))
	})
}

func TestWorkThatNeedsFewKeysIsListed(t *testing.T) {
	fill, all := thenPut(pair("q/a", "01"))+thenPut(pair("q/b", "02")), pair("q/", "q0")
	page, deleteEach := thenGet(all+pb.Int(3, 100)), thenDelete(key("q/a"))+thenDelete(key("q/b"))
	requireListedAfter(t, "each key", fill, thenGet(all), deleteEach)
	requireListedAfter(t, "each key", fill, thenGet(all+pb.Int(3, 500)), deleteEach)
	requireListedAfter(t, "", fill, page, deleteEach)
	requireListedAfter(t, "", fill, thenGet(all), thenDelete(key("q/a")))
	requireListedAfter(t, "beyond the limit", fill, page, thenDelete(all))
	requireListedAfter(t, "", fill, page, thenDelete(pair("q/", "q/b\x00")))
	requireListedAfter(t, "", fill, thenGet(all), thenDelete(all))
	requireListedAfter(t, "different lengths", thenPut(pair("q/a", "1")), thenGet(all+sorted(2, 4)))
	requireListedAfter(t, "", fill, thenGet(all+sorted(2, 4)))
}

func TestLockThatDependsOnTheTimeOfDayIsListed(t *testing.T) {
	acquire := func(name string, seconds int64) pb.Message {
		return ifMissing(name) + thenPut(pair(name, fmt.Sprint(int64(protocol.Epoch/time.Second)+seconds)))
	}
	requireListedAfter(t, "whole seconds", acquire("lock", 3))
	requireListedAfter(t, "", acquire("lock", 30))
	for data, want := range map[string]string{"total": "midnight", "total/2026-01-01": ""} {
		requireListedAfter(t, want, acquire("lock-2026-01-01", 30), thenGet(key(data)), thenPut(pair(data, "1")))
	}
}
