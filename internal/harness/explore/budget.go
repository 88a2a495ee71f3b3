package explore

import (
	"fmt"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/runner"
)

// DefaultBudget is the number of runs after which a test of single faults ends. Most need a tenth of it.
const DefaultBudget = 2000

// budgetPerPair is added to it for each pair of a collection that conflicts.
const budgetPerPair = 100

// MaxBudget is the greatest budget.
const MaxBudget = 1_000_000

// exceeds reports whether the cost has used up a budget of so many runs. A budget of zero has no end.
func exceeds(c runner.Cost, budget int) bool {
	return budget > 0 && (c.Runs >= budget || c.Events/runner.EventsPerRun >= budget)
}

// waveSize returns the number of experiments that the rest of the budget pays for, if each costs as
// much as the costliest so far.
func (e *explorer) waveSize() int {
	return min(runner.MaxWave, max(runner.MinWave, (e.Budget*runner.EventsPerRun-e.spent.Events)/max(1, e.costliest)))
}

// EventLimit returns the most events for the next run of the current experiment.
func (w *worker) EventLimit() int {
	const enoughToSeeTheFault = runner.MaxEvents / 100
	if w.Budget == 0 || w.randomCase() > 0 {
		return runner.MaxEvents
	}
	share := max(runner.MaxEvents, w.Budget/runner.MaxWave*runner.EventsPerRun)
	return min(runner.MaxEvents, max(enoughToSeeTheFault, share-w.runner.Spent.Events))
}

func (s *session) budgetGap() runner.Gap {
	reason := fmt.Sprintf("the budget of %d runs or %d events is used up; raise it with --budget", s.Budget, s.Budget*runner.EventsPerRun)
	return runner.Gap{What: "the remaining experiments", Reason: reason, Blocking: true}
}

// skip accounts for experiments that are left out.
func skip(jobs []plan.Experiment, results []result, gap runner.Gap, reason string) {
	for i, x := range jobs {
		if x.IsEmpty() {
			continue
		}
		results[i].AddGap(gap)
		if x.Class != nil {
			row := findings.Row{Fault: x.Class.Test.ID, Title: x.Class.Test.Title}
			row.Count(reason, 1)
			results[i].AddRow(row)
		}
	}
}

// scheduler lets the planner run experiments that depend on one another.
type scheduler struct {
	explorer *explorer
	report   *findings.Report
}

func (s scheduler) RunAll(experiments []plan.Experiment) []plan.Outcome {
	results := s.explorer.runAll(experiments, 1)
	for i := range results {
		s.report.Merge(&results[i].Report)
	}
	return outcomes(results)
}

func (s scheduler) IsOver() bool { return s.explorer.isOver(s.report) }

func (s scheduler) Budget() (spent, limit runner.Cost) {
	return s.explorer.spent, runner.Cost{Runs: s.explorer.Budget, Events: s.explorer.Budget * runner.EventsPerRun}
}

func outcomes(results []result) (all []plan.Outcome) {
	for _, r := range results {
		all = append(all, r.Outcome)
	}
	return all
}
