package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// describeUnseen reports the uses of data whose harm no comparison of outcomes would show.
func (d *discovery) describeUnseen(solo *runner.Run) {
	trace := d.Baseline.Spec.Trace(solo.Log)
	d.Stepwise = trace.IsStepwise()
	if places := trace.Borrowed(); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "the use of " + someOf(places) + " as a lock",
			Reason: "the program sets it for the time of its work; it is taken for data, so a dead or paused holder may go unnoticed",
			Faults: slices.Concat(evidence.Interruptions, evidence.Overlaps), Assumption: "no data serves as a lock"})
	}
	if places := trace.Unordered(); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "the order of the items in " + someOf(places),
			Reason: "a rival can add its own between two of them, and lists are compared without their order; --check can look at it",
			Faults: []string{"contention"}, Assumption: "the order of items does not matter"})
	}
}
