package judge

import (
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
)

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
	Set func(*interpret.Reading)
}

// Questions returns the questions that l leaves open, apart from the TTL.
func Questions(l *oplog.Log) []Question {
	var failedRelease, reentrant bool
	for i, k := range l.Links(true) {
		o := &l.Operations[i]
		failedRelease = failedRelease || o.Verb == oplog.Release && o.Outcome == oplog.Failed && k.Grant != none
		reentrant = reentrant || o.Verb == oplog.Acquire && k.Grant != int32(i)
	}
	var questions []Question
	if failedRelease {
		questions = append(questions, Question{"failed-release",
			Case{"a failed release left the lock held", "held", func(r *interpret.Reading) { r.Effective = false }},
			Case{"a failed release may have freed the lock", "unknown", func(r *interpret.Reading) { r.Effective = true }}})
	}
	if reentrant {
		questions = append(questions, Question{"again",
			Case{"each re-entrant acquire needs its own release", "counts", func(r *interpret.Reading) { r.Counts = true }},
			Case{"one release undoes all re-entrant acquires", "once", func(r *interpret.Reading) { r.Counts = false }}})
	}
	return questions
}
