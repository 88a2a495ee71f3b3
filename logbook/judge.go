package logbook

import (
	"slices"

	"locksim/check"
	"locksim/history"
)

// Judge returns the verdicts on a history that was made from a log. It blames only as far as a log
// can show. A log shows that a holder went on after its lease expired, but not whether it could
// have known; and that two processes held a lock, but not what took it from the first. A process
// that waits when the log ends may still be served.
func Judge(h *history.History) check.Verdicts { return JudgeRecord(check.Read(h)) }

// JudgeRecord is [Judge] for a history that has been read, such as that of [Log.Events].
func JudgeRecord(record *check.Record) check.Verdicts {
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

// Question is something that a log leaves open and that can change a verdict.
type Question struct {
	// Flag is the flag of simrun check that answers it.
	Flag string
	// Either and Or are the two answers. Or is the default.
	Either, Or Case
}

// Case is one answer to a question.
type Case struct {
	// If describes the answer, in words that follow "if".
	If string
	// Value is the value of the flag.
	Value string
	// Set applies the answer to a reading.
	Set func(*Reading)
}

// Questions returns the questions that l leaves open, apart from the TTL.
func (l *Log) Questions() []Question {
	var failedRelease, reentrant bool
	for i, k := range l.countedLinks {
		o := &l.operations[i]
		failedRelease = failedRelease || o.verb == release && o.outcome == failed && k.grant != none
		reentrant = reentrant || o.verb == acquire && k.grant != int32(i)
	}
	var questions []Question
	if failedRelease {
		questions = append(questions, Question{"failed-release",
			Case{"a failed release left the lock held", "held", func(r *Reading) { r.Effective = false }},
			Case{"a failed release may have freed the lock", "unknown", func(r *Reading) { r.Effective = true }}})
	}
	if reentrant {
		questions = append(questions, Question{"again",
			Case{"each re-entrant acquire needs its own release", "counts", func(r *Reading) { r.Counts = true }},
			Case{"one release undoes all re-entrant acquires", "once", func(r *Reading) { r.Counts = false }}})
	}
	return questions
}
