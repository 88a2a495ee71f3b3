// Package explore tests a user's program. It observes the program running
// alone, injects faults at the requests that it saw, times a contender to
// arrive when each fault matters, and has every run judged.
//
// Every run is accounted for: it counts for a fault only if the fault was
// injected, another client contended, and the run finished. The explorer knows
// nothing of languages or protocols.
//
// [Prepare] runs each set-up program once. What it leaves in a real database
// becomes the schema, and its writes to simulated servers are played back in
// every run.
package explore

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"sync"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/models"
	"locksim/trial"
)

// Target is a program and the deployment that it runs against.
type Target struct {
	Program process.Program
	// Setup holds the programs that prepare the servers, in order.
	Setup []process.Program
	// Checks holds the programs that say after each run whether the data is right.
	Checks []process.Program
	// System provides the servers. The program brings its own lock.
	System    models.System
	Resources []models.Resource
	// OtherTraffic means that a scripted client of System can stand for the
	// unrelated writes that decide what a power loss leaves on disk.
	OtherTraffic bool
	// FailoverHint is added to the reason why failover was not tested.
	FailoverHint string
	// OtherURL sets the database's URL in the spelling that some clients insist on, or is "".
	OtherURL string
	// Once matches the effects that must happen at most once without faults.
	Once evidence.Patterns
	// Gaps holds what cannot be tested in this deployment.
	Gaps []Gap

	// prepared means that it is a result of [Prepare], and failure says what has gone wrong there, or is nil.
	prepared bool
	failure  *Report
	// setUp is what the set-up programs that have finished have left.
	setUp setUp
}

// Mitigation is a change to the target that is tested against the harmful runs.
type Mitigation struct {
	Name string
	// Faults holds the faults to test it on.
	Faults []*experiment.Class
	Apply  func(*Target)
}

// Options control a test. The zero value runs the default test.
type Options struct {
	// Profile selects the faults. Empty stands for all.
	Profile experiment.Profile
	// Together is the number of faults that are combined everywhere.
	Together int
	// Clients is the number of copies of the program, at least 2.
	Clients int
	// Shard selects some of the experiments.
	Shard experiment.Shard
	// Budget is the number of runs after which no more experiments begin. Zero stands for
	// [DefaultBudget], or for no limit if faults are combined.
	Budget      int
	Mitigations []Mitigation
	// FailFast ends the test with the first experiment that shows a bug. The findings of the rules in Allow are none.
	FailFast bool
	Allow    []string
	// Phase is called when the test enters one.
	Phase func(Phase)
	// Progress is called with the numbers of finished and planned experiments.
	Progress func(done, planned int)
	// Found is called, from any goroutine, when a run first shows a bug. The finding is not minimized, and has no timeline.
	Found func(Finding)
	// Reconsider is called once the program has run alone, with whether it listens. If the result is
	// true, the caller wants another runtime, and the test ends with [ErrReconsidered].
	Reconsider func(listens bool) bool
}

// ErrReconsidered is the error of a test that [Options.Reconsider] has ended.
var ErrReconsidered = errors.New("the test starts again on another runtime")

// session is what all steps of one test share, whatever they know of the program.
type session struct {
	Options
	ctx context.Context
	// matched is the set of the phrases that some run has printed. Workers add to it.
	matched sync.Map
	// announced is the set of the findings that Found has got. Workers add to it too.
	announced sync.Map
}

// testbed is a session with the program that it tests.
type testbed struct {
	*session
	*subject
}

// explorer runs the experiments of one test, and keeps its budget.
type explorer struct {
	testbed
	// planned counts the experiments so far.
	planned int
	// spent is the cost of the finished waves of experiments.
	spent cost
	// costliest is the most events of one experiment, or of an average run of the discovery.
	costliest int
}

// Test tests a program. The report does not depend on the number of processors.
// If ctx ends, Test returns an inconclusive report and the error of ctx. Any
// other error is [ErrReconsidered] or has trial.ErrSpec in its chain, and comes without a report.
func Test(ctx context.Context, target Target, options Options) (*Report, error) {
	options.Profile = cmp.Or(options.Profile, experiment.Anything)
	if options.Budget == 0 && options.Together <= 1 {
		options.Budget = DefaultBudget
	}
	target = Prepare(ctx, target, options)
	report := &Report{Planner: plannerVersion, Gaps: slices.Clone(target.Gaps)}
	if target.failure != nil {
		report.Program, report.Gaps, report.WantedServer = target.Program.Name(), target.failure.Gaps, target.failure.WantedServer
		return report, ctx.Err()
	}
	s := &session{Options: options, ctx: ctx}
	found, err := discover(s, target, report)
	if err != nil {
		return nil, err
	}
	report.Program = found.Program.Name()
	e := &explorer{testbed: testbed{s, &found.subject}, costliest: found.eventsPerRun}
	complete := found.finished && !(found.testable && s.failsFast(report))
	if complete && found.testable {
		s.enter(Injecting)
		if complete = e.explore(report); complete {
			e.checkPhrases(report)
		}
	}
	if !complete {
		for _, f := range found.scouted.Findings {
			report.addFinding(f)
		}
		if !found.finished {
			report.Runs, report.Incomplete = report.Runs+found.scouted.Runs, report.Incomplete+found.scouted.Incomplete
		}
	}
	if described := e.describeFindings(report); !complete || !described {
		report.addGap(s.stopGap())
	}
	return report, ctx.Err()
}

// explore runs the single faults, and then second faults at the requests that
// only a first fault brings out. Every shard runs the single faults, because
// the plan for the second depends on all of them, but reports only its own.
// It reports whether it has got to the end.
func (e *explorer) explore(report *Report) (complete bool) {
	first := e.runAll(e.plan(report), 1)
	second := strays(first)
	novelty := e.newNovelty()
	for i, result := range first {
		if e.Shard.Owns(i) {
			report.Merge(&result.Report)
		}
		for _, r := range result.runs {
			second = append(second, e.followUps(r, novelty)...)
		}
	}
	if e.isOver(report) {
		return false
	}
	for i := range second {
		if !e.Shard.Owns(i) {
			second[i].run = nil
		}
	}
	for _, result := range e.runAll(second, 2) {
		report.Merge(&result.Report)
	}
	if len(e.solo.Holds) > 0 && e.Shard.No <= 1 && !e.isOver(report) { // These depend on one another.
		e.exploreRecovery(first, report)
	}
	return !e.isOver(report)
}

// job is one experiment: a fault at one place. It may take a few runs to get the
// timing of the contender right.
type job struct {
	// fault is the row of the table that it counts for, or nil.
	fault *experiment.Class
	// run is nil if the job belongs to another shard.
	run func(*worker)
	// counts selects the runs that count for the row, unless it is nil.
	counts func(*run) bool
}

func (r *run) damagesData() bool { return r.harms.Damaged() }

// result is what an experiment has found.
type result struct {
	Report
	// class is the fault of its job.
	class *experiment.Class
	runs  []*run
	cost  cost
	// suspicion is set by a sequel that has to be run again.
	suspicion *suspicion
}

// runAll runs experiments with depth faults, for as long as the test goes on.
func (e *explorer) runAll(experiments []job, depth int) []result {
	results := make([]result, len(experiments))
	earlier := e.planned
	e.planned += len(experiments)
	for from := 0; from < len(experiments); {
		if e.spent.exceeds(e.Budget) {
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
		}
		stopped := e.runWave(experiments[from:to], results[from:to], earlier+from, depth, progress)
		for ; from < to; from++ {
			e.spent.add(results[from].cost)
			e.costliest = max(e.costliest, results[from].cost.events)
		}
		if stopped {
			skip(experiments[to:], results[to:], e.stopGap(), e.stopGap().Reason)
			break
		}
	}
	return results
}

// runWave runs experiments in parallel, whose order follows earlier. It reports whether the test has to stop.
func (t *testbed) runWave(experiments []job, results []result, earlier, depth int, progress func(int)) (stopped bool) {
	pool := experiment.Pool{Progress: progress}
	if limited, ok := t.Program.Runtime.(guest.Limited); ok {
		pool.MaxWorkers = limited.MaxParallel()
	}
	finished := make([]bool, len(experiments))
	ctx, stop := context.WithCancel(t.ctx)
	defer stop()
	pool.Run(ctx, len(experiments), func(jobs iter.Seq[int]) {
		w := t.newWorker()
		defer w.runner.Close()
		for i := range jobs {
			w.order, w.result = earlier+1+i, &results[i]
			if finished[i] = untilLeft(func() { w.conduct(experiments[i], depth) }); t.failsFast(&results[i].Report) {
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
	runner *trial.Runner
	// order is the position of the current experiment among all.
	order int
	// result collects what the current experiment finds.
	result *result
}

// newWorker returns a worker with a copy of the subject as it is now.
func (t *testbed) newWorker() *worker {
	return &worker{testbed: testbed{t.session, new(*t.subject)}, runner: trial.NewRunner(), result: &result{}}
}

// conduct runs an experiment. From the second fault on it goes deeper by
// itself, so that runs need not be kept.
func (w *worker) conduct(x job, depth int) {
	if x.run == nil {
		return
	}
	w.result.class = x.fault
	x.run(w)
	w.account(x)
	if depth == 1 {
		return
	}
	runs := slices.Clone(w.result.runs)
	w.result.runs = nil
	if depth >= w.Together {
		return
	}
	for _, r := range runs {
		for _, deeper := range w.combinations(r) {
			if w.result.cost.exceeds(w.Budget) {
				w.result.addGap(w.budgetGap())
			} else if !w.failsFast(&w.result.Report) {
				w.conduct(deeper, depth+1)
			}
		}
	}
}
