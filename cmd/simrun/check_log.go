package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/check"
	"locksim/logbook"
	"locksim/tell"
)

// interpretation is one way to read an ambiguous log.
type interpretation struct {
	logbook.Reading
	// assumptions are what must be true for it, in words that follow "if".
	assumptions []string
	// question is set if it differs from the default only in the answer to that question.
	question *logbook.Question
	statuses verdictStatuses
	// needsTTL reports that the promise is broken if the lock never expires, which is not known.
	needsTTL bool
}

// verdictStatuses are the statuses of promise, belief, damage and progress.
type verdictStatuses [4]check.Status

func statusesOf(v *check.Verdicts) verdictStatuses {
	return verdictStatuses{v.Promise.Status, v.Belief.Status, v.Damage.Status, v.Progress.Status}
}

func isViolation(s check.Status) bool {
	return s == check.Broken || s == check.Overlapping || s == check.Damaged || s == check.Deadlocked || s == check.Stalled
}

func (s verdictStatuses) violated() bool { return slices.ContainsFunc(s[:], isViolation) }

// unlike lists the statuses that differ from those in other, as in "promise broken".
func (s verdictStatuses) unlike(other verdictStatuses) string {
	var list []string
	for i, name := range []string{"promise", "belief", "damage", "progress"} {
		if s[i] != other[i] {
			list = append(list, name+" "+string(s[i]))
		}
	}
	return strings.Join(list, ", ")
}

func (in *interpretation) outcome() checkOutcome {
	switch {
	case in.statuses.violated():
		return checkFailed
	case in.needsTTL:
		return checkInconclusive
	}
	return checkPassed
}

// interpretations returns the default reading of a log, then every other combination of answers
// to its open questions, then the worst case of clock skew and concurrent writes.
func (c *checkCommand) interpretations(log *logbook.Log) []interpretation {
	base := interpretation{Reading: logbook.Reading{Clocks: c.clocks, Counts: c.answers["again"] == "counts", Expire: c.answers["unreleased"] == "expired"}}
	base.Term, _ = time.ParseDuration(c.answers["term"]) // Both "none" and no answer mean zero.
	all := []interpretation{base}
	for _, q := range log.Questions() {
		for i := range all {
			switch c.answers[q.Flag] {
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
	if c.clocks > 0 {
		worst.assumptions = []string{"the clock skew was at its worst"}
	}
	if c.clocks > 0 || log.ConcurrentWrites() {
		all = append(all, worst)
	}
	return all
}

func (in interpretation) assuming(answer logbook.Case) interpretation {
	answer.Set(&in.Reading)
	in.assumptions = append(slices.Clone(in.assumptions), answer.If)
	return in
}

// judgeLog judges a log under every interpretation. It fails if all of them find a violation, and
// is inconclusive if only some do.
func (c *checkCommand) judgeLog(log *logbook.Log) (*checkResult, error) {
	r := &checkResult{log: log, outcome: checkFailed}
	all := c.interpretations(log)
	r.anomalies = log.Anomalies(all[0].Reading)
	// Only one history is kept at a time. The default comes last because it is usually shown.
	shown := &all[len(all)-1]
	for i := range slices.Backward(all) {
		in := &all[i]
		c.evaluate(r, in)
		if !in.Worst {
			r.outcome = min(r.outcome, in.outcome())
		}
		if in.outcome() >= shown.outcome() {
			shown = in
		}
	}
	if shown != &all[0] {
		c.evaluate(r, shown)
	}
	if shown.outcome() > r.outcome {
		r.outcome, r.assumptions = checkInconclusive, shown.assumptions
	}
	if shown.outcome() == checkInconclusive {
		r.assumptions = append(r.assumptions, "the lock never expires")
	} else if shown.needsTTL {
		r.verdicts.Promise = check.Promise{Status: check.Unknown, Breaches: []check.Breach{}}
	}
	r.noteAlternatives(all)
	r.noteSuspectedStall()
	c.noteLimits(r, all)
	if err := r.finish(); err != nil {
		return nil, err
	}
	c.noteDefaults(r)
	return r, nil
}

// evaluate replaces the history and verdicts of r with those under an interpretation.
func (c *checkCommand) evaluate(r *checkResult, in *interpretation) {
	r.history, r.record, r.verdicts = nil, nil, check.Verdicts{}
	r.reading, r.history = in.Reading, r.log.Events(in.Reading)
	r.record = check.ReadSource(r.history)
	r.verdicts = logbook.JudgeRecord(r.record)
	in.statuses = statusesOf(&r.verdicts)
	expiryMayExplain := func(b check.Breach) bool { return b.Kind != check.TokenOrder }
	in.needsTTL = slices.ContainsFunc(r.verdicts.Promise.Breaches, expiryMayExplain) && c.answers["term"] == "" && r.log.Termless()
	if in.needsTTL {
		in.statuses[0] = check.Unknown
	}
}

func describeLog(log *logbook.Log) string {
	processes := fmt.Sprintf("%d processes", log.Processes())
	if log.Processes() == 1 {
		processes = "1 process"
	}
	summary := tell.Count(log.Lines, "lock record") + " from " + processes
	if log.Skipped > 0 {
		summary += ", " + tell.Count(log.Skipped, "unrelated line") + " skipped"
	}
	summary += ".\nRead as " + strings.Join(log.ReadAs, ", ") + "."
	if !log.Start.IsZero() {
		summary += " Seconds count from " + log.Start.Format("2006-01-02 15:04") + " UTC."
	}
	return summary
}
