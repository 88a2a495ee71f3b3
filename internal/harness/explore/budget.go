package explore

import "fmt"

// DefaultBudget is the number of runs after which a test of single faults ends. Most need a tenth of it.
const DefaultBudget = 2000

// MaxBudget is the greatest budget.
const MaxBudget = 1_000_000

const (
	// eventsPerRun is how many simulated events each run of a budget is worth.
	eventsPerRun = 1500
	// requestEvents is how many events a program's request is worth beyond its own, since it runs real code.
	requestEvents = 8
	// A wave is the experiments that run between two looks at the budget. Its size depends on costs
	// alone, so that the result does not depend on the number of processors.
	minWave, maxWave = 2, 32
)

// cost is simulated work. It is counted in runs and events and never in seconds, so that results repeat.
type cost struct{ runs, events int }

func (c *cost) add(other cost) { c.runs, c.events = c.runs+other.runs, c.events+other.events }

// exceeds reports whether the cost has used up a budget of so many runs. A budget of zero has no end.
func (c cost) exceeds(budget int) bool {
	return budget > 0 && (c.runs >= budget || c.events/eventsPerRun >= budget)
}

// waveSize returns the number of experiments that the rest of the budget pays for, if each costs as
// much as the costliest so far.
func (e *explorer) waveSize() int {
	return min(maxWave, max(minWave, (e.Budget*eventsPerRun-e.spent.events)/max(1, e.costliest)))
}

// eventLimit returns the most events for the next run of the current experiment.
func (w *worker) eventLimit() int {
	const enoughToSeeTheFault = maxEvents / 100
	if w.Budget == 0 {
		return maxEvents
	}
	share := max(maxEvents, w.Budget/maxWave*eventsPerRun)
	return min(maxEvents, max(enoughToSeeTheFault, share-w.result.cost.events))
}

func (s *session) budgetGap() Gap {
	reason := fmt.Sprintf("the budget of %d runs or %d events is used up; raise it with --budget", s.Budget, s.Budget*eventsPerRun)
	return Gap{What: "the remaining experiments", Reason: reason, Blocking: true}
}

// skip accounts for experiments that are left out.
func skip(jobs []job, results []result, gap Gap, reason string) {
	for i, x := range jobs {
		if x.run == nil {
			continue
		}
		results[i].addGap(gap)
		if x.fault != nil {
			row := Row{Fault: x.fault.Test.ID, Title: x.fault.Test.Title}
			row.Count(reason, 1)
			results[i].addRow(row)
		}
	}
}
