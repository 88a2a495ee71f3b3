package etcd_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
