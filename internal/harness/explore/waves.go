package explore

import (
	"iter"
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/runner"
)

// result is what an experiment has found.
type result struct {
	findings.Report
	plan.Outcome
}

// runAll runs experiments with depth faults, for as long as the test goes on.
func (e *explorer) runAll(experiments []plan.Experiment, depth int) []result {
	results := make([]result, len(experiments))
	earlier := e.planned
	e.planned += len(experiments)
	for from := 0; from < len(experiments); {
		if exceeds(e.spent, e.Budget) {
			skip(experiments[from:], results[from:], e.budgetGap(), "the budget is used up")
			break
		}
		to := len(experiments)
		if e.Budget > 0 {
			to = min(to, from+e.waveSize())
		}
		var progress func(int)
		if e.Progress != nil {
			progress = func(finished int) { e.Progress(earlier+from+finished, e.planned) }
			progress(0)
		}
		stopped := e.runWave(experiments[from:to], results[from:to], earlier+from, depth, progress)
		for ; from < to; from++ {
			e.spent.Add(results[from].Cost)
			e.costliest = max(e.costliest, results[from].Cost.Events)
		}
		if stopped {
			skip(experiments[to:], results[to:], e.stopGap(), e.stopGap().Reason)
			break
		}
	}
	return results
}

// runWave runs experiments in parallel, whose order follows earlier. It reports whether the test has to stop.
func (t *testbed) runWave(experiments []plan.Experiment, results []result, earlier, depth int, progress func(int)) (stopped bool) {
	pool := experiment.Pool{Progress: progress, MaxWorkers: t.MaxParallel()}
	finished := make([]bool, len(experiments))
	ctx, stop := t.whileTimeLasts()
	defer stop()
	pool.Run(ctx, len(experiments), func(jobs iter.Seq[int]) {
		w := t.newWorker()
		defer w.runner.Close()
		for i := range jobs {
			w.order, w.result, w.runner.Spent = earlier+1+i, &results[i], runner.Cost{}
			w.conduct(experiments[i], depth)
			results[i].Cost, finished[i] = w.runner.Spent, t.ctx.Err() == nil
			if t.failsFast(&results[i].Report) {
				stop()
			}
		}
	})
	// Experiments begin in order, so all before the first bug have run. Which later ones have depends on the processors.
	failed := false
	for i := range results {
		if failed {
			results[i] = result{}
		}
		if failed || !finished[i] {
			skip(experiments[i:i+1], results[i:i+1], t.stopGap(), t.stopGap().Reason)
		}
		failed = failed || t.ctx.Err() == nil && t.failsFast(&results[i].Report)
	}
	return ctx.Err() != nil
}

// worker runs one experiment after another.
type worker struct {
	testbed
	runner *runner.Runner
	// order is the position of the current experiment among all.
	order int
	// result collects what the current experiment finds.
	result *result
	// longer holds what [worker.continued] has returned in it.
	longer map[*runner.Run]*runner.Run
}

func (t *testbed) newWorker() *worker {
	return &worker{testbed: *t, runner: runner.NewRunner(t.ctx), result: &result{}, longer: map[*runner.Run]*runner.Run{}}
}

// conduct runs an experiment. From the second fault on it goes deeper by
// itself, so that runs need not be kept.
func (w *worker) conduct(x plan.Experiment, depth int) {
	if x.IsEmpty() {
		return
	}
	w.result.Class = x.Class
	x.Conduct(w.Profile, w, &w.result.Report)
	for _, r := range w.result.Outcome.Runs {
		w.awaitBackOff(r)
	}
	if w.ctx.Err() != nil {
		return
	}
	w.account(x)
	clear(w.longer)
	if depth == 1 {
		return
	}
	runs := slices.Clone(w.result.Outcome.Runs)
	w.result.Outcome.Runs = nil
	if depth >= w.Together {
		return
	}
	for _, r := range runs {
		for _, deeper := range w.planner().Combinations(r) {
			if exceeds(w.runner.Spent, w.Budget) {
				w.result.AddGap(w.budgetGap())
			} else if w.isOutOfTime() {
				w.result.AddGap(w.stopGap())
			} else if !w.failsFast(&w.result.Report) {
				w.conduct(deeper, depth+1)
			}
		}
	}
}
