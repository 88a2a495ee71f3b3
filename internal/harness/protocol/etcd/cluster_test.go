package etcd_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/models/etcd"
	"locksim/trial"
)

func TestLaterLeaseHasALowerID(t *testing.T) {
	var grows []bool
	wiretest.SimulateTwice(t, trial.Spec{System: etcd.Etcd{}, Horizon: time.Minute}, func(p *guesttest.Process) {
		grant := func() int64 { return dial(t, p, "n1").call("Lease/LeaseGrant", pb.Int(1, 5)).message.Int(2) }
		first, second := grant(), grant()
		grows = append(grows, first < second)
	})
	require.Equal(t, []bool{true, false}, grows)
}

func TestAddressesThatMayBeSeparateClustersAreListed(t *testing.T) {
	for hosts, want := range map[string]string{"east west": "clusters", "n1 west": "clusters", "n1 n2": "", "localhost 127.0.0.1": ""} {
		log := simulate(t, "", func(p *guesttest.Process) {
			for host := range strings.FieldsSeq(hosts) {
				dial(t, p, host).call("KV/Put", key("a"))
			}
		})
		wiretest.RequireListed(t, want, log)
		wiretest.RequireUntested(t, "", log)
	}
}

func TestHeaderOfAReadIsAheadOfEveryKey(t *testing.T) {
	for fromRead, want := range map[bool]string{true: "header", false: ""} {
		spec, o := trial.Spec{System: etcd.Etcd{}, Horizon: time.Minute}, process.Options{Protocol: []string{"etcd-busy-cluster"}}
		wiretest.RequireListed(t, want, wiretest.SimulateWith(t, spec, "", o, func(p *guesttest.Process) {
			c := dial(t, p, "n1")
			reply := c.call("KV/Put", key("a"))
			if fromRead {
				reply = c.call("KV/Range", key("a"))
			}
			ifModifiedAt := pb.Child(1, pb.Int(2, 2)+pb.Text(3, "a")+pb.Int(6, reply.message.Child(1).Int(3)))
			c.call("KV/Txn", ifModifiedAt+thenPut(key("a")))
		}))
	}
}
