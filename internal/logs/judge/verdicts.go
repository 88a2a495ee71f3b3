package judge

import (
	"slices"

	"locksim/check"
)

// none is the position of an event that does not exist.
const none = int32(-1)

// Verdicts returns the verdicts on a history that was made from a log. It blames only as far as a log
// can show. A log shows that a holder went on after its lease expired, but not whether it could
// have known; and that two processes held a lock, but not what took it from the first. A process
// that waits when the log ends may still be served.
func Verdicts(record *check.Record) check.Verdicts {
	h, v := record.Source(), record.Verdict()
	for _, c := range v.Charges() {
		limitBlame(c)
	}
	addFencingFailures(h, &v.Damage)
	switch v.Progress.Status {
	case check.Stalled:
		v.Progress.Status = check.Unknown
	case check.Deadlocked:
		keepProvenDeadlocks(h, &v.Progress)
	}
	if facts := suspectStall(h); facts != nil && v.Progress.Status != check.Deadlocked {
		v.Progress.Status, v.Progress.Charge = check.Unknown, check.Charge{Facts: facts}
	}
	// A log does not show who was polling, nor every fault.
	v.Progress.Idle, v.Progress.Lost = check.Gap{}, nil
	return v
}

func limitBlame(c *check.Charge) {
	switch c.Blame {
	case check.Service:
		c.Blame, c.Who = "", ""
	case check.Recipe:
		if !slices.ContainsFunc(c.Facts, func(f check.Fact) bool { return f.Is == check.ForeignRelease || f.Is == check.WaitsFor }) {
			c.Blame = check.Holder
		}
	}
	c.Facts = slices.DeleteFunc(c.Facts, func(f check.Fact) bool {
		return f.Is == check.NoDeadline || f.Is == check.NotMeasured || f.Is == check.NotShown
	})
}
