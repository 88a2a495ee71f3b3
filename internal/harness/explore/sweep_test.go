package explore_test

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

// The planner picks a few runs for each fault, and the result then speaks of all. The sweep checks such claims without
// the planner: it injects the fault at random instants of random programs, and any harm refutes the claim.

var (
	sweepFrom     = flag.Int("sweep.from", 0, "the seed of the first program")
	sweepPrograms = flag.Int("sweep.programs", 12, "how many programs to draw")
	sweepRuns     = flag.Int("sweep.runs", 40, "how many runs try to refute each claim")
)

func TestNoRandomFaultRefutesAClaim(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for seed := *sweepFrom; seed < *sweepFrom+*sweepPrograms; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			job := drawJob(random)
			report, err := explore.Test(t.Context(), job.target(), explore.Options{})
			require.NoError(t, err)
			result := testreport.New(report, testreport.Options{Replay: func(id string) string { return id }})
			t.Logf("%s in %d runs: %+v", result.Status, result.Runs, job)
			if result.Status != testreport.Pass {
				for _, f := range result.Findings {
					t.Log("found:", f.Level, f.Rule, f.Detail)
				}
				return
			}
			s := newSweep(t, job.target(), random)
			for _, f := range result.Faults {
				s.challenge(t, f)
			}
		})
	}
}

type sweep struct {
	*discover.Profile
	runner *runner.Runner
	random *rand.Rand
}

func newSweep(t *testing.T, target runner.Target, random *rand.Rand) *sweep {
	target = explore.Prepare(t.Context(), target, explore.Options{})
	found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
	require.NoError(t, err)
	s := &sweep{found.Profile, runner.NewRunner(t.Context()), random}
	t.Cleanup(s.runner.Close)
	return s
}

// challenge fails the test if a fault does more than the result says without any assumption.
func (s *sweep) challenge(t *testing.T, f testreport.Fault) {
	if f.Unproven || f.ThroughBug || len(f.Assumptions) > 0 || f.Data != experiment.Safe {
		return
	}
	for range *sweepRuns {
		c, applies := s.draw(f.ID)
		if !applies {
			continue
		}
		r := s.runner.Examine(&s.Target, c, runner.MaxEvents)
		require.NoError(t, r.Err)
		harms := judge.Judge(r.Run)
		if harms.Damaged() || f.Row == 0 && runner.HarmOf(harms).Any() && !harms.Undecided() {
			t.Errorf("refuted: %s: %+v after %s", f.ID, runner.HarmOf(harms), c.Faults.Lines())
			for _, q := range r.Requests {
				t.Logf("%.4f %.4f %s %s", q.Sent.At.Seconds(), q.Executed.At.Seconds(), q.Client, q.Text)
			}
			return
		}
	}
	t.Log("upheld:", f.ID)
}

func (s *sweep) upTo(d time.Duration) time.Duration {
	return time.Duration(1+s.random.Int64N(int64(max(1, d/runner.Hop)))) * runner.Hop
}

// draw returns a case with one fault around a request of the first holder, a later one or a waiter, and with a rival.
func (s *sweep) draw(id string) (c runner.Case, applies bool) {
	scene := oneOf(s.random, s.Solo, s.Solo, s.Solo, s.InSeries, s.Contended)
	if scene == nil {
		scene = s.Solo
	}
	client := runner.ClientName(len(scene.Case.Starts) - 1)
	requests := slices.DeleteFunc(slices.Clone(scene.Requests), func(q *evidence.Request) bool { return q.Client != client })
	q := oneOf(s.random, requests...)
	action, applies := s.actionsAt(q)[id]
	at := q.Sent.At + runner.Hop/10*oneOf[time.Duration](s.random, -1, 5, 15, 21)
	lasts, work := action.Duration, s.upTo(s.Baseline.Work)
	if action.Kind.AffectsClock() {
		lasts = 0
	}
	arrival := at + 2*runner.Hop + oneOf(s.random, 0, 0, work, lasts, max(0, lasts-work), s.Lease, s.upTo(lasts+s.Lease))
	c = s.WithRivals(scene.Case.At(at, action), "", arrival)
	c.Extra, c.Horizon = scene != s.Solo, max(arrival, at+2*lasts)+2*s.Tail
	return c, applies
}

// actionsAt returns what each fault, taken at its title, may do to the client and the server of a request.
func (s *sweep) actionsAt(q *evidence.Request) map[string]fault.Action {
	long := s.Lease + s.upTo(s.Lease)
	outage, jump := min(long, runner.LongOutage), oneOf(s.random, long, -long)
	actions := map[string]fault.Action{
		"short-pause":  fault.Pause(q.Client, fault.GC, s.upTo(min(runner.ShortPause, s.Lease/10))),
		"pause":        fault.Pause(q.Client, fault.GC, long),
		"suspend":      fault.Pause(q.Client, fault.Suspend, long),
		"kill":         fault.Kill(q.Client),
		"sigterm":      fault.Sigterm(q.Client),
		"server-error": fault.ErrorReply(q.Server, q.Client, 0),
		"error-outage": fault.ErrorReply(q.Server, q.Client, outage),
		"partition":    fault.Isolate(q.Client, []string{q.Server}, s.upTo(outage)),
		"late-request": fault.Delay(q.Client, q.Server, long),
		"late-reply":   fault.Delay(q.Server, q.Client, runner.SlowReply),
		"reset":        fault.Reset(q.Client, q.Server),
		"server-clock": fault.ClockStep(q.Server, jump),
		"client-clock": fault.ClockStep(q.Client, jump),
		"drift":        fault.ClockRate(q.Server, 10*fault.Percent),
	}
	can := s.Abilities[q.Server]
	if can.Fill {
		actions["hang"] = fault.Pause(q.Server, fault.GC, outage)
		actions["memory"] = fault.Fill(q.Server, s.upTo(outage))
		actions["restart"] = fault.Restart(q.Server, fault.ProcessCrash, 0)
		actions["power-loss"] = fault.Restart(q.Server, fault.PowerLoss, 0)
	}
	if len(can.Heirs) > 0 {
		actions["failover"] = fault.Failover(q.Server, can.Heirs[0], 0)
	}
	return actions
}
