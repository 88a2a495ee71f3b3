package search

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/catalog"
	"locksim/models/consul"
	"locksim/models/etcd"
	"locksim/models/kubernetes"
	"locksim/models/option"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/models/sql"
	"locksim/models/zookeeper"
	"locksim/trial"
)

// The ranges come from the measurements in docs/reference/server-models.md and the sources that each model cites.
func TestLimitsMatchRealSystems(t *testing.T) {
	t.Parallel()
	const s, percent = time.Second, 10_000_000
	for _, c := range []struct {
		name, fault     string
		system, control models.System
		from, to        time.Duration
		slow            bool
	}{
		{"job-runs", "failover", sql.JobRuns{Standby: true, Lag: s}, nil, 0, 0, false},
		{"row", "failover", sql.Row{Standby: true}, nil, 0, 0, false},
		{"lease-table", "restart", sql.Lease{Timeout: s}, sql.Lease{Timeout: s, Deadline: true}, 6 * s, 7 * s, false},
		// LeaseDuration / (RenewDeadline + RetryPeriod) is 1.25.
		{"kubernetes", "drift", kubernetes.LeaderElection{}, kubernetes.LeaderElection{LeaseDuration: 19 * s}, 25 * percent, 28 * percent, false},
		{"kubernetes", "unreachable", kubernetes.LeaderElection{ReleaseOnCancel: true}, kubernetes.LeaderElection{}, 10 * s, 17 * s, true},
		{"zookeeper", "blackout", zookeeper.Mutex{}, zookeeper.Mutex{Stop: zookeeper.Lost}, 10 * s, 20 * s, true},
		{"etcd", "hang", etcd.Etcd{Spread: true}, etcd.Etcd{Spread: true, DialKeepAlive: 10 * s}, 39 * s, 61 * s, true},
		{"consul", "suspend", consul.Lock{}, nil, 21 * s, 22 * s, true},
	} {
		t.Run(c.name+"/"+c.fault, func(t *testing.T) {
			t.Parallel()
			if c.slow && !thorough.On() {
				t.Skip("set LOCKSIM_THOROUGH=1")
			}
			a := answerFor(t, Renewing(c.system), c.fault)
			require.True(t, a.Two.Yes)
			require.GreaterOrEqual(t, a.Two.Size, c.from)
			require.LessOrEqual(t, a.Two.Size, c.to)
			if c.control != nil {
				control := answerFor(t, Renewing(c.control), c.fault)
				require.False(t, control.Harmful())
				require.Empty(t, control.NotTested)
			}
		})
	}
}

func redisWaitingFor(replicas int) Use {
	return Use{System: &redis.SetNX{Replicas: 2, Lag: 50 * time.Millisecond, Wait: replicas}, Store: resource.Plain("doc")}
}

// WAIT counts acknowledgements, so the replica that is promoted need not be among them.
func TestFailoverToAReplicaThatDidNotAcknowledge(t *testing.T) {
	t.Parallel()
	require.True(t, answerFor(t, redisWaitingFor(1), "failover").Two.Yes)
	control := answerFor(t, redisWaitingFor(2), "failover")
	require.False(t, control.Harmful())
	require.Empty(t, control.NotTested)
}

// A holder that blocks on a delayed write outlives its lease, unless it renews in the background.
func TestDelayedWriteAgreesWithItsCounterexample(t *testing.T) {
	t.Parallel()
	for renew, twoHolders := range map[time.Duration]bool{0: true, 3 * time.Second: false} {
		use := redisWaitingFor(1)
		use.Renew, use.Work = renew, 5*time.Second
		answer := answerFor(t, use, "late")
		require.Equal(t, twoHolders, answer.Two.Yes)
		story := Story(answer.Worst.Spec)
		result, err := trial.Run(story)
		require.NoError(t, err)
		require.Equal(t, twoHolders, judge(&result).two)
		require.Less(t, longestWork(&story), use.Work+100*time.Millisecond)
	}
}

func TestNotModelledIsNotImpossible(t *testing.T) {
	t.Parallel()
	notModelled := func(system models.System) []string {
		p, err := NewProbe(Renewing(system))
		require.NoError(t, err)
		defer p.Close()
		return (&Table{Probe: p}).NotModelled()
	}
	require.Contains(t, notModelled(sql.JobRuns{}), "failover")
	require.NotContains(t, notModelled(sql.JobRuns{Standby: true}), "failover")
	require.NotContains(t, notModelled(kubernetes.LeaderElection{}), "failover")
}

// An option is a flag of simrun break if it has a help text.
func TestEveryScalarOptionIsAFlag(t *testing.T) {
	t.Parallel()
	perMachine := []string{"ttls", "order", "timeouts", "servers", "home", "zones", "routes", "at"}
	for _, e := range catalog.Systems() {
		require.NotEmpty(t, e.About.Client, e.Name)
		for _, f := range option.Flags(e.New()) {
			if f.Help == "" {
				require.Contains(t, perMachine, f.Name, e.Name)
			}
		}
	}
}
