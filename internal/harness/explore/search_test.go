package explore_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/tell"
)

// searchOnly runs some random cases and nothing else.
func searchOnly(t *testing.T, target runner.Target, from, to int, o explore.Options) *findings.Report {
	o.Search = &explore.Search{Seed: 1, From: from, To: to, Only: true}
	report, err := explore.Test(t.Context(), target, o)
	require.NoError(t, err)
	return report
}

func TestRandomCaseReplaysAloneAndIsShrunk(t *testing.T) {
	t.Parallel()
	target := targetOf(recipe.Job{Release: plainDelete}.Run)
	found := searchOnly(t, target, 1, 200, explore.Options{FailFast: true}).FindingsOf(rules.ReleasesForeignLock)
	require.Len(t, found, 1)
	f := found[0]
	require.Len(t, f.Case.Faults, 1, "one fault takes the lock")
	require.Len(t, slices.DeleteFunc(slices.Clone(f.Case.Starts), func(at time.Duration) bool { return at == runner.Absent }), 2)
	require.Equal(t, found, searchOnly(t, target, f.Random, f.Random, explore.Options{}).FindingsOf(rules.ReleasesForeignLock))
}

func TestShardsDivideTheRandomCases(t *testing.T) {
	t.Parallel()
	target := targetOf(recipe.Job{}.Run)
	whole, merged := searchOnly(t, target, 1, 9, explore.Options{}), &findings.Report{}
	for no := 1; no <= 3; no++ {
		part := searchOnly(t, target, 1, 9, explore.Options{Shard: experiment.Shard{No: no, Of: 3}})
		require.Equal(t, 3, part.Search.Cases)
		merged.Merge(part)
	}
	require.Equal(t, whole.Search, merged.Search)
	require.Less(t, len(whole.Search.Orders), whole.Search.Schedules)
	o := outcomeOf(t, whole)
	require.Equal(t, testreport.Inconclusive, o.Status, "the planned experiments have not run")
	require.Contains(t, o.text, fmt.Sprintf("tried %d schedules in 9 cases, %d of them distinct",
		whole.Search.Schedules, len(whole.Search.Orders)))
}

func TestSearchThatRunsOutOfTimePasses(t *testing.T) {
	t.Parallel()
	budget, end := context.WithCancel(t.Context())
	defer end()
	report, err := explore.Test(t.Context(), targetOf(recipe.Job{}.Run), explore.Options{Profile: experiment.Everyday, Time: budget,
		Search: &explore.Search{From: 1, To: explore.LastCase}, Phase: func(phase discover.Phase) {
			if phase == explore.Searching {
				end()
			}
		}})
	require.NoError(t, err)
	require.NotNil(t, report.Search)
	require.Equal(t, testreport.Pass, outcomeOf(t, report).Status)
}

// The second waiter in a row takes the lock for stuck, and goes on without it. No planned experiment has three callers at once.
func TestSearchFindsABugOfTheThirdCaller(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	job := func(patience string) runner.Target {
		return targetOf(func(p proc) {
			if !underKey(p, "lock", func() { increment(p, func() {}) }) && p.Redis("INCR", "refusals") == patience {
				increment(p, func() {})
			}
		})
	}
	options := explore.Options{Profile: experiment.Everyday, FailFast: true}
	report := searchOnly(t, job("2"), 1, 100, options)
	require.Equal(t, testreport.Fail, outcomeOf(t, report).Status)
	c := report.Findings[slices.IndexFunc(report.Findings, func(f findings.Finding) bool { return f.Level == rules.Error })].Case
	require.Len(t, c.Starts, 3)
	require.Empty(t, c.Faults)
	require.Empty(t, outcomeOf(t, searchOnly(t, job("never"), 1, 100, options)).rules(rules.Error))
}

func TestErrorPathsOfAnExternalCallRun(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	leaksAfter := func(reply string) runner.Target {
		target := targetOf(answering(func(p proc) bool {
			if p.Redis("SET", "lock", p.Name(), "NX", "PX", 30000) != "OK" {
				return false
			}
			began := p.Monotonic()
			got := p.Post("bank")
			if p.Monotonic()-began >= p.Timeout {
				got = "timeout"
			}
			return !strings.Contains(got, reply) && p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name()) == "1"
		}))
		requesting("POST /pay")(&target)
		return target
	}
	for reply, leaks := range map[string]bool{"500": true, "timeout": true, "never": false} {
		planned, err := explore.Test(t.Context(), leaksAfter(reply), explore.Options{Profile: experiment.Pauses})
		require.NoError(t, err)
		random := searchOnly(t, leaksAfter(reply), 1, 100, pauses)
		for _, report := range []*findings.Report{planned, random} {
			require.Equal(t, leaks, strings.Contains(outcomeOf(t, report).text, "After an error in its work"), reply)
		}
	}
}

func TestNewScheduleCostsNoBoot(t *testing.T) {
	t.Parallel()
	boots := func(forks bool) int {
		f := &forking{Program: service(recipe.Job{}), forks: forks}
		f.test(t, explore.Options{Search: &explore.Search{From: 1, To: 10, Only: true}}, "POST /pay")
		return f.distinctBoots()
	}
	require.Equal(t, 1, boots(true))
	require.Greater(t, boots(false), 5)
}

func TestDamageOfTheSearchWithdrawsTheClaimOfSafety(t *testing.T) {
	t.Parallel()
	counts := targetOf(func(p proc) { addUnder(p, "lock", "+") })
	damaging := searchOnly(t, counts, 1, 40, explore.Options{Profile: experiment.Pauses}).Search
	harmless := searchOnly(t, counts, 1, 5, explore.Options{Profile: experiment.Everyday}).Search
	fenced := findings.Row{Fault: "pause", Title: "Pause", WithoutBug: true,
		Coverage: experiment.Coverage{Tested: 1}, Harm: experiment.Harm{TwoHolders: true}}
	claims := func(search *findings.Search, gaps ...runner.Gap) (testreport.Status, bool) {
		report := &findings.Report{Lock: findings.Lock{Keys: []string{"lock"}, Data: []string{"log"}}, Guarded: true,
			Rows: []findings.Row{fenced}, Search: search, Gaps: gaps}
		result := testreport.New(report, testreport.Options{RequireDataSafe: true, Replay: func(id string) string { return id }})
		var text strings.Builder
		require.NoError(t, result.WriteBrief(&text, tell.Options{}))
		return result.Status, strings.Contains(strings.Join(strings.Fields(text.String()), " "), "The data is safe")
	}
	status, safe := claims(harmless)
	require.Equal(t, []any{testreport.Pass, true}, []any{status, safe})
	status, safe = claims(damaging)
	require.Equal(t, []any{testreport.Fail, false}, []any{status, safe})
	_, safe = claims(harmless, runner.Gap{What: "the remaining faults", Blocking: true})
	require.False(t, safe)
}
