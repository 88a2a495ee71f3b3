package plan

import (
	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// Experiment is one experiment: a fault at one place. It may take a few runs to get the
// timing of the contender right.
type Experiment struct {
	// Class is the row of the table that it counts for, or nil.
	Class *experiment.Class
	run   func(*tester)
	// Counts selects the runs that count for the row, unless it is nil.
	Counts func(*runner.Run) bool
}

// IsEmpty reports whether it is the zero value, which holds the place of an experiment of another shard.
func (x Experiment) IsEmpty() bool { return x.run == nil }

// Outcome is the runs of a finished experiment.
type Outcome struct {
	// Class is the fault of the experiment.
	Class *experiment.Class
	Runs  []*runner.Run
	Cost  runner.Cost
}

// Planner is a program with the faults that it is to be tested for.
type Planner struct {
	*discover.Profile
	// Faults selects them, and Together is the number that are combined everywhere.
	Faults   experiment.Profile
	Together int
}

// Executor makes the runs of an experiment.
type Executor interface {
	// Try runs a case, and has it judged as a part of the experiment.
	Try(c runner.Case) *runner.Run
	// TryWithin is Try for at most some events.
	TryWithin(c runner.Case, bound int) *runner.Run
	// Observe runs a case that only prepares the experiment.
	Observe(c runner.Case, bound int) *runner.Run
	// EventLimit returns the most events for the next run.
	EventLimit() int
}

// tester is an experiment while it runs.
type tester struct {
	*discover.Profile
	Executor
	// report gets what the experiment finds out apart from violations.
	report *findings.Report
}

// Conduct makes the runs of an experiment on a program.
func (x Experiment) Conduct(program *discover.Profile, executor Executor, report *findings.Report) {
	x.run(&tester{program, executor, report})
}

// Scheduler runs experiments that depend on earlier ones.
type Scheduler interface {
	// RunAll runs experiments, and adds what they find to the test's report.
	RunAll([]Experiment) []Outcome
	// IsOver reports whether the test has to end early.
	IsOver() bool
	// Budget returns what the test has spent, and what it may. The limit is zero if there is none.
	Budget() (spent, limit runner.Cost)
}

// Repeat returns the experiment that tries a case of an earlier test.
func Repeat(c runner.Case) Experiment { return Experiment{run: func(w *tester) { w.Try(c) }} }
