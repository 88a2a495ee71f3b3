package explore

import (
	"iter"
	"math"
	"runtime"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/runner"
)

// Search selects cases of the random search. Each follows from the seed and its number alone.
type Search struct {
	Seed uint64
	// From and To are the first and the last, counted from 1. [Options.Time] may end the search earlier.
	From, To int
	// Only leaves out the planned experiments.
	Only bool
}

// LastCase is the highest number that a case can have.
const LastCase = 1_000_000_000

// searchOrder is the [findings.Example.Order] before that of the first case. A planned example comes first.
const searchOrder = math.MaxInt32 - LastCase

// searchWave is how many cases each processor gets between two looks at their findings.
const searchWave = 8

// search runs the shard's random cases, and keeps nothing of them but their new findings and their counts.
func (s *session) search(found discover.Result, report *findings.Report) {
	s.enter(Searching)
	report.Search = &findings.Search{Seed: s.Search.Seed}
	// unshrunk holds the findings as they first showed, since shrinking may rename them.
	var unshrunk findings.Report
	for next := s.Search.From; next <= s.Search.To && !s.isOver(report); {
		var numbers []int
		for ; next <= s.Search.To && len(numbers) < searchWave*runtime.GOMAXPROCS(0); next++ {
			if s.Shard.Owns(next - 1) {
				numbers = append(numbers, next)
			}
		}
		for _, x := range s.runCases(found, numbers) {
			if s.failsFast(report) {
				break
			}
			for _, f := range x.Findings {
				report.AddHarm(&f)
				if !report.Has(&f) && !unshrunk.Has(&f) {
					unshrunk.AddFinding(f)
					report.AddFinding(s.shrunk(found, f))
				}
			}
			x.Findings = nil
			report.Merge(&x.Report)
		}
	}
}

func (s *session) runCases(found discover.Result, numbers []int) []result {
	results, profiles := make([]result, len(numbers)), found.Searched()
	ctx, stop := s.whileTimeLasts()
	defer stop()
	experiment.Pool{MaxWorkers: found.MaxParallel()}.Run(ctx, len(numbers), func(jobs iter.Seq[int]) {
		w := (&testbed{session: s}).newWorker()
		defer w.runner.Close()
		for i := range jobs {
			random := plan.RandomCase(s.Search.Seed, numbers[i])
			w.Profile, w.result = profiles[random.IntN(len(profiles))], &results[i]
			w.order = searchOrder + numbers[i]
			w.conductCase(w.planner().Walk(random, func() bool { return s.ctx.Err() == nil && !s.isOutOfTime() }))
			if s.failsFast(&results[i].Report) {
				stop()
			}
		}
	})
	return results
}

// conductCase runs a random case, and replaces its runs by their counts.
func (w *worker) conductCase(x plan.Experiment) {
	w.conduct(x, 1)
	counts := &findings.Search{Seed: w.Search.Seed, Cases: 1}
	for _, r := range w.result.Outcome.Runs {
		counts.Schedules, counts.Orders = counts.Schedules+1, append(counts.Orders, r.Order())
		counts.Damaged = counts.Damaged || r.DamagesData() && !r.Buggy
	}
	w.result.Search, w.result.Outcome.Runs, w.result.Interleavings = counts, nil, 0
}

// randomCase returns the number of the current case, or 0 for a planned experiment.
func (w *worker) randomCase() int { return max(0, w.order-searchOrder) }

// shrunk minimizes and announces a finding of the search.
func (s *session) shrunk(found discover.Result, f findings.Finding) findings.Finding {
	w := (&testbed{session: s, Profile: found.ProfileOf(f.Case)}).newWorker()
	defer w.runner.Close()
	w.minimize(&f, dropOne, dropCaller, shortenDelay)
	s.announce(f)
	return f
}

// plannedGap keeps a test with [Search.Only] from passing.
var plannedGap = runner.Gap{What: "the planned experiments", Reason: "--cases runs only the random search", Blocking: true}
