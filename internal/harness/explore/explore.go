// Package explore tests a user's program. It observes the program running
// alone, injects faults at the requests that it saw, times a contender to
// arrive when each fault matters, and applies the rules to every run.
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
	"iter"
	"slices"
	"sync"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/models"
	"locksim/trial"
)

// Target is a program and the deployment that it runs against.
type Target struct {
	Program process.Program
	// Setup holds the programs that prepare the servers, in order.
	Setup []process.Program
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
	// Progress is called with the numbers of finished and planned experiments.
	Progress func(done, planned int)
	// Found is called, from any goroutine, whenever an experiment has shown a bug.
	Found func()
}

// explorer is one test. After discovery, workers only read it.
type explorer struct {
	Target
	Options
	profile
	ctx context.Context
	// planned counts the experiments so far.
	planned int
	// spent is the cost of the finished waves of experiments.
	spent cost
	// costliest is the most events of one experiment, or of an average run of the discovery.
	costliest int
	// matched is the set of the phrases that some run has printed. Workers add to it.
	matched sync.Map
}

// Test tests a program. The report does not depend on the number of processors.
// If ctx ends, Test returns an inconclusive report and the error of ctx. Any
// other error has trial.ErrSpec in its chain, and comes without a report.
func Test(ctx context.Context, target Target, options Options) (*Report, error) {
	options.Profile = cmp.Or(options.Profile, experiment.Anything)
	if options.Budget == 0 && options.Together <= 1 {
		options.Budget = DefaultBudget
	}
	target = Prepare(target)
	e := &explorer{Target: target, Options: options, ctx: ctx}
	w := e.newWorker()
	defer w.runner.Close()
	report := &Report{Planner: plannerVersion, Gaps: slices.Clone(target.Gaps)}
	if target.failure != nil {
		report.Program, report.Gaps, report.WantedServer = e.Program.Name(), target.failure.Gaps, target.failure.WantedServer
		return report, ctx.Err()
	}
	testable, err := e.discoverUntilInterrupted(w, report)
	if err != nil {
		return nil, err
	}
	if report.Program = e.Program.Name(); testable {
		e.costliest = w.result.cost.events / w.result.cost.runs
		e.repeatsWithoutFault = len(report.FindingsOf(rules.RepeatedEffect)) > 0
		e.explore(w, report)
		e.checkPhrases(report)
	}
	e.describeFindings(w, report)
	if ctx.Err() != nil {
		report.addGap(Gap{What: "the remaining faults", Reason: "interrupted", Blocking: true})
	}
	return report, ctx.Err()
}

// interruption is the panic with which a run leaves the discovery, whose every step needs the one before.
type interruption struct{}

func (e *explorer) discoverUntilInterrupted(w *worker, report *Report) (testable bool, err error) {
	defer func() {
		if w.interruptible = false; e.ctx.Err() != nil {
			if r := recover(); r != nil && r != (interruption{}) {
				panic(r)
			}
		}
	}()
	w.interruptible = true
	return e.discover(w, report)
}

// explore runs the single faults, and then second faults at the requests that
// only a first fault brings out. Every shard runs the single faults, because
// the plan for the second depends on all of them, but reports only its own.
func (e *explorer) explore(w *worker, report *Report) {
	first := e.runAll(e.plan(w, report), 1)
	var second []job
	novelty := e.newNovelty()
	for i, result := range first {
		if e.Shard.Owns(i) {
			report.Merge(&result.Report)
		}
		for _, r := range result.runs {
			second = append(second, e.followUps(r, novelty)...)
		}
	}
	for i := range second {
		if !e.Shard.Owns(i) {
			second[i].run = nil
		}
	}
	for _, result := range e.runAll(second, 2) {
		report.Merge(&result.Report)
	}
}

// job is one experiment: a fault at one place. It may take a few runs to get the
// timing of the contender right.
type job struct {
	// fault is the row of the table that it counts for, or nil.
	fault *experiment.Class
	// run is nil if the job belongs to another shard.
	run func(*worker)
	// damageOnly means that only the runs that damage the data count for the row.
	damageOnly bool
}

// result is what an experiment has found.
type result struct {
	Report
	runs []*run
	cost cost
}

// runAll runs experiments with depth faults in parallel.
func (e *explorer) runAll(experiments []job, depth int) []result {
	results := make([]result, len(experiments))
	earlier := e.planned
	e.planned += len(experiments)
	var pool experiment.Pool
	if limited, ok := e.Program.Runtime.(guest.Limited); ok {
		pool.MaxWorkers = limited.MaxParallel()
	}
	for from := 0; from < len(experiments); {
		if e.spent.exceeds(e.Budget) {
			e.skip(experiments[from:], results[from:])
			break
		}
		to := len(experiments)
		if e.Budget > 0 {
			to = min(to, from+e.waveSize())
		}
		if e.Progress != nil {
			pool.Progress = func(finished int) { e.Progress(earlier+from+finished, e.planned) }
		}
		pool.Run(e.ctx, to-from, func(jobs iter.Seq[int]) {
			w := e.newWorker()
			defer w.runner.Close()
			for i := range jobs {
				w.order, w.result = earlier+1+from+i, &results[from+i]
				w.conduct(experiments[from+i], depth)
			}
		})
		for ; from < to; from++ {
			e.spent.add(results[from].cost)
			e.costliest = max(e.costliest, results[from].cost.events)
		}
	}
	return results
}

// worker runs one experiment after another.
type worker struct {
	*explorer
	runner *trial.Runner
	// order is the position of the current experiment among all.
	order int
	// interruptible means that no run begins once the context has ended.
	interruptible bool
	// class is the fault of the current experiment, or nil.
	class *experiment.Class
	// result collects what the current experiment finds.
	result *result
}

func (e *explorer) newWorker() *worker {
	return &worker{explorer: e, runner: trial.NewRunner(), result: &result{}}
}

// conduct runs an experiment. From the second fault on it goes deeper by
// itself, so that runs need not be kept.
func (w *worker) conduct(x job, depth int) {
	if x.run == nil {
		return
	}
	w.class = x.fault
	x.run(w)
	w.account(x)
	if w.Found != nil && slices.ContainsFunc(w.result.Findings, func(f Finding) bool { return f.Level == rules.Error }) {
		w.Found()
	}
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
			} else if w.ctx.Err() == nil {
				w.conduct(deeper, depth+1)
			}
		}
	}
}
