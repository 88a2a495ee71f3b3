package explore_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/models/redis"
	"locksim/trial"
)

// testRedisJob tests a job that takes its lock for so many seconds, and releases it with a command.
func testRedisJob(t *testing.T, d harness.Deployment, seconds int64, release func(owner string) []any) *findings.Report {
	d.System = redis.SetNX{}
	job := guesttest.Program(func(p *guesttest.Process) {
		if p.Redis("SET", "lock", p.Name(), "NX", "EX", seconds) == "OK" {
			p.Sleep(time.Second)
			p.Post("doc")
			p.Redis(release(p.Name())...)
		}
	})
	report, err := explore.Test(t.Context(), d.Target(process.Program{Path: "job", Runtime: job}), explore.Options{Profile: "pauses"})
	require.NoError(t, err)
	return report
}

func delex(owner string) []any { return []any{"DELEX", "lock", "IFEQ", owner} }

func isBlocking(gap runner.Gap) bool { return gap.Blocking }

func TestNewerRedisIsNamed(t *testing.T) {
	thorough.Only(t)
	const reason = "the program uses DELEX, which needs Redis 8.4"
	gaps := func(version string) []runner.Gap {
		return testRedisJob(t, harness.Deployment{RedisVersion: version}, 10, delex).Gaps
	}
	require.Contains(t, gaps(""),
		runner.Gap{What: "servers before Redis 8.4", Reason: reason + "; state your version with --redis-version"})
	require.Contains(t, gaps("7.2"), runner.Gap{What: "the program on Redis 7.2", Reason: reason, Blocking: true})
	require.False(t, slices.ContainsFunc(gaps("8.4"), isBlocking))
}

func TestFixStatesTheRedisThatItNeeds(t *testing.T) {
	thorough.Only(t)
	report := testRedisJob(t, harness.Deployment{}, 10, func(string) []any { return []any{"DEL", "lock"} })
	require.Contains(t, report.FindingsOf(rules.ReleasesForeignLock)[0].Fix, "DELEX IFEQ from Redis 8.4 on")
}

func TestSelectInAScript(t *testing.T) {
	thorough.Only(t)
	for script, findings := range map[string]int{recipe.DeleteIfOwner: 0, "return redis.call('del', KEYS[1])": 1} {
		report := testRedisJob(t, harness.Deployment{}, 10, func(owner string) []any {
			return []any{"EVAL", "redis.call('select', 0) " + script, 1, "lock", owner}
		})
		require.Len(t, report.FindingsOf(rules.ReleasesForeignLock), findings)
		require.False(t, slices.ContainsFunc(report.Gaps, isBlocking))
	}
}

func TestTTLInTheWrongUnitIsTooLong(t *testing.T) {
	thorough.Only(t)
	report := testRedisJob(t, harness.Deployment{}, int64(10*time.Second), delex)
	require.Empty(t, report.FindingsOf(rules.OverlapWithoutFault))
	require.Len(t, report.FindingsOf("implausible-ttl"), 1)
}

func TestInjectedRedisErrors(t *testing.T) {
	for line, want := range map[string]string{"at 5ms error-reply r1>c1 2s": "-BUSY", "at 5ms error-reply r1>c1 2s loading": "-LOADING"} {
		var reply string
		job := guesttest.Program(func(p *guesttest.Process) {
			p.Sleep(time.Second)
			reply = p.Exchange("r1:6379", resp.Strings("GET", "k"))
		})
		target := harness.Deployment{System: redis.SetNX{}}.Target(process.Program{Path: "job", Runtime: job})
		spec, err := target.Spec(runner.Case{Starts: []time.Duration{time.Millisecond}, Faults: guesttest.Schedule(t, line)})
		require.NoError(t, err)
		_, err = trial.Run(spec)
		require.NoError(t, err)
		require.Contains(t, reply, want)
	}
}

// Sentinel replaces a partitioned primary after 31 s. In a Cluster it stops granting locks after 15 s.
func TestSplitBrainIsTimedByTheDeployment(t *testing.T) {
	thorough.Only(t)
	for cluster, want := range map[bool]time.Duration{false: 32 * time.Second, true: 15 * time.Second} {
		d := harness.Deployment{System: redis.SetNX{Replicas: 1}, Cluster: cluster}
		target := d.Target(process.Program{Path: "job", Runtime: guesttest.Program(recipe.Job{}.Run)})
		report, err := explore.Test(t.Context(), target, explore.Options{})
		require.NoError(t, err)
		row := report.Rows[slices.IndexFunc(report.Rows, func(r findings.Row) bool { return r.Fault == experiment.SplitBrain.Test.ID })]
		require.True(t, row.Any())
		require.InDelta(t, want, row.Case.Starts[0], float64(time.Second/2))
	}
}

// The old primary grants locks for 10 s, and the new one from 31 s on. A restarted one refuses writes until a replica is back.
func TestMinReplicasOnlyNarrowsTheWindow(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	working := func(length time.Duration) outcome {
		job := recipe.Job{
			Acquire: func(p proc) bool { return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 120) == "OK" },
			Work:    func(p proc) { p.Sleep(length); p.Post("doc") },
		}
		return test(t, job.Run, on(redis.SetNX{Replicas: 2, MinReplicas: 1, Lag: 500 * time.Millisecond}))
	}
	require.True(t, working(25*time.Second).fault(t, "split-brain").TwoHolders)
	brief := working(20 * time.Second)
	require.False(t, brief.fault(t, "split-brain").TwoHolders)
	require.Contains(t, brief.fault(t, "split-brain").Assumptions, "no failover comes within 31 s")
	for _, id := range []string{"restart", "power-loss", "server-clock"} {
		require.True(t, brief.fault(t, id).TwoHolders, id)
	}
}

// A mitigation is tried only on the harmful runs, and those of a split brain begin long after the old primary has lost its replicas.
func TestMinReplicasAsAMitigationNamesItsWindow(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	target := targetOf(recipe.Job{Work: func(p proc) { p.Sleep(time.Second); p.Post("doc") }}.Run)
	target.System = redis.SetNX{Replicas: 2}
	for _, mitigations := range [][]explore.Mitigation{nil, harness.Deployment{System: target.System}.Mitigations()} {
		report, err := explore.Test(t.Context(), target, explore.Options{Mitigations: mitigations})
		require.NoError(t, err)
		o := outcomeOf(t, report)
		require.Equal(t, mitigations != nil, len(o.fault(t, "split-brain").PreventedBy) > 0)
		require.Equal(t, mitigations != nil, strings.Contains(o.text, "only narrows"))
	}
}
