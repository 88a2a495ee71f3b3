package search

import "fmt"

// The cost of a run must not grow with the durations in it. Where a workload cannot be scaled to
// them, it is refused, or its faults are reported as not tested. All limits count simulated events
// and steps, so that a result does not depend on the machine.
const (
	// maxRounds is the most writes in the holder's script. A round takes more than five events, so
	// a longer script could not finish within the event limit of a run.
	maxRounds = 100_000
	// eventsPerRound is more than a round takes. The rounds of a burst do not count towards mostEvents.
	eventsPerRound = 12
	// surveyBound is the event limit of the fault-free runs that may lead to a refusal. It leaves
	// room for every workload that stays within mostEvents.
	surveyBound = 4 * mostEvents
	// eventBudget is the number of events after which the search of one fault, or the test of one
	// mitigation, gives up.
	eventBudget = 10_000_000
)

// errTooManyEvents refuses a workload whose fault-free run exceeds mostEvents.
var errTooManyEvents = fmt.Errorf("a run of this has over %d events", mostEvents)

// tooManyEvents adds the workload and the remedy to errTooManyEvents.
func (p *Probe) tooManyEvents() error {
	workload := "no TTL"
	if p.Term > 0 {
		workload = fmt.Sprintf("TTL %s", p.Term)
	}
	if p.Renew > 0 {
		workload += fmt.Sprintf(", renew %s", p.Renew)
	}
	return fmt.Errorf("%w, and the search makes thousands of runs (%s): want a shorter TTL, less work, "+
		"or less frequent renewals and heartbeats; dividing the TTL and the work by ten divides the thresholds by ten", errTooManyEvents, workload)
}

// affords reports whether another run with so many rounds may be made. If not, the coverage has
// the reason.
func (p *Probe) affords(rounds int) bool {
	switch {
	case p.coverage.exhausted():
	case p.events >= eventBudget:
		p.coverage.count(reasonOverBudget, 1)
	case rounds > maxRounds:
		p.coverage.count(reasonUnfinished, 1)
	default:
		return true
	}
	return false
}
