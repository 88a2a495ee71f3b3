package logbook

import (
	"time"

	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/judge"
)

// Reading holds the assumptions that a log leaves open and that can change a verdict.
type Reading struct {
	// Term is the TTL of grants whose records give none. Zero means that they never expire.
	Term time.Duration
	// Effective assumes that a failed release may have freed the lock all the same.
	Effective bool
	// Counts assumes that each re-entrant acquire needs its own release.
	Counts bool
	// Clocks is the greatest skew between the clocks that the times come from.
	Clocks time.Duration
	// Worst assumes the skew that makes every hold longest, and the most harmful order of
	// concurrent writes. Otherwise the least harmful of each is assumed.
	Worst bool
	// Expire assumes that a holder stopped when its lease expired, unless it logs something under
	// that grant afterwards. Otherwise it counts as a holder until it logs that it has stopped.
	Expire bool
}

// History returns the log as a history under r. Times count from the start of the log.
func (l *Log) History(r Reading) *history.History { return history.Collect(l.Events(r)) }

// Events is [Log.History] for long logs. It has the same events, but does not store them.
func (l *Log) Events(r Reading) history.Source {
	return interpret.Events(&l.parsed.Log, interpret.Reading(r))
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
	return convert(judge.Questions(&l.parsed.Log), func(q judge.Question) Question {
		return Question{Flag: q.Flag, Either: newCase(q.Either), Or: newCase(q.Or)}
	})
}

func newCase(c judge.Case) Case {
	return Case{If: c.If, Value: c.Value, Set: func(r *Reading) { c.Set((*interpret.Reading)(r)) }}
}
