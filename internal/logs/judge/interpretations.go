package judge

import (
	"slices"

	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
)

// interpretation is one way to read an ambiguous log.
type interpretation struct {
	interpret.Reading
	// assumptions are what must be true for it, in words that follow "if".
	assumptions []string
	// question is set if it differs from the default only in the answer to that question.
	question *Question
	statuses verdictStatuses
	// needsTTL reports that the promise is broken if the lock never expires, which is not known.
	needsTTL bool
}

func (in *interpretation) outcome() Outcome {
	switch {
	case in.statuses.violated():
		return Fail
	case in.needsTTL:
		return Inconclusive
	}
	return Pass
}

// interpretations returns the default reading of a log, then every other combination of answers
// to its open questions, then the worst case of clock skew and concurrent writes.
func interpretations(log *oplog.Log, o *Options) []interpretation {
	base := interpret.Reading{Term: o.Term, Clocks: o.Clocks, Counts: o.Again == "counts", Expire: o.Unreleased == "expired"}
	all := []interpretation{{Reading: base}}
	for _, q := range Questions(log) {
		for i := range all {
			switch o.answer(&q) {
			case q.Either.Value:
				q.Either.Set(&all[i].Reading)
			case q.Or.Value:
				q.Or.Set(&all[i].Reading)
			default:
				other := all[i].assuming(q.Either)
				if other.question = nil; i == 0 {
					other.question = &q
				}
				all[i] = all[i].assuming(q.Or)
				all = append(all, other)
			}
		}
	}
	worst := interpretation{Reading: all[0].Reading, assumptions: []string{"concurrent writes were applied in the worst order"}}
	worst.Worst = true
	if o.Clocks > 0 {
		worst.assumptions = []string{"the clock skew was at its worst"}
	}
	if o.Clocks > 0 || log.ConcurrentWrites() {
		all = append(all, worst)
	}
	return all
}

func (in interpretation) assuming(answer Case) interpretation {
	answer.Set(&in.Reading)
	in.assumptions = append(slices.Clone(in.assumptions), answer.If)
	return in
}
