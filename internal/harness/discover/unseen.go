package discover

import (
	"slices"
	"strings"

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
			Faults: slices.Concat(evidence.Interruptions, evidence.Overlaps, []string{"call-timeout"}), Assumption: "no data serves as a lock"})
	}
	if len(d.Program.Fetches) > 0 && worksAfterLastAck(solo) {
		d.report.AddGap(runner.Gap{What: "the loss of a job that is acknowledged before its work",
			Reason: "the broker does not deliver it again, but here each copy gets its own; acknowledge it after the work",
			Faults: slices.Concat(evidence.Interruptions, evidence.Overlaps, []string{"call-timeout"}), Assumption: "a job may be lost"})
	}
	if places := trace.Unordered(); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "the order of the items in " + someOf(places),
			Reason: "a rival can add its own between two of them, and lists are compared without their order; --check can look at it",
			Faults: []string{"contention"}, Assumption: "the order of items does not matter"})
	}
}

// worksAfterLastAck reports whether a run takes a message from a broker, and writes data with no acknowledgement to follow.
func worksAfterLastAck(solo *runner.Run) bool {
	takes := func(e evidence.Effect) bool { return e.Takes && strings.HasPrefix(e.Key, evidence.MessageScheme) }
	taken, works := false, false
	for _, q := range solo.Requests {
		switch {
		case slices.ContainsFunc(q.Effects, takes):
			taken = true
		case q.Acknowledges:
			works = false
		case taken && q.WritesData() && !solo.IsLockRequest(q):
			works = true
		}
	}
	return works
}
