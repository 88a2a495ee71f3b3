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
	base := interpretation{Reading: logbook.Reading{Clocks: c.clocks}}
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
	return r, r.finish()
}

// evaluate replaces the history and verdicts of r with those under an interpretation.
func (c *checkCommand) evaluate(r *checkResult, in *interpretation) {
	r.history, r.record, r.verdicts = nil, nil, check.Verdicts{}
	r.reading, r.history = in.Reading, r.log.Events(in.Reading)
	r.record = check.ReadSource(r.history)
	r.verdicts = logbook.JudgeRecord(r.record)
	in.statuses = statusesOf(&r.verdicts)
	in.needsTTL = r.verdicts.Promise.Status == check.Broken && c.answers["term"] == "" && r.log.Termless()
	if in.needsTTL {
		in.statuses[0] = check.Unknown
	}
}

// noteAlternatives says how each open question changes the verdicts. Unless r is presented under
// stated assumptions, a clean verdict that depends on one becomes unknown.
func (r *checkResult) noteAlternatives(all []interpretation) {
	base, v := all[0].statuses, &r.verdicts
	for _, in := range all[1:] {
		switch changed, q := in.statuses.unlike(base), in.question; {
		case changed == "":
		case q != nil:
			r.note("If %s: %s. If %s: %s. Pass --%s %s or --%s %s.",
				q.Either.If, changed, q.Or.If, base.unlike(in.statuses), q.Flag, q.Either.Value, q.Flag, q.Or.Value)
		default:
			r.note("Possible if %s: %s.", strings.Join(in.assumptions, " and "), changed)
		}
		for i, status := range []*check.Status{&v.Promise.Status, &v.Belief.Status, &v.Damage.Status, &v.Progress.Status} {
			if r.assumptions == nil && in.statuses[i] != base[i] && !isViolation(*status) {
				*status = check.Unknown
			}
		}
	}
	if slices.ContainsFunc(all, func(in interpretation) bool { return in.needsTTL }) {
		r.note("The log gives no TTL. If the lock never expires, its promise is broken; otherwise expiry may explain the second grant. Pass --term none or, for example, --term 30s.")
	}
}

// noteSuspectedStall makes a pass inconclusive if the lock looks stuck when the log ends.
func (r *checkResult) noteSuspectedStall() {
	facts := r.verdicts.Progress.Facts
	switch {
	case r.outcome != checkPassed || len(facts) == 0:
	case facts[0].Is == check.MayOwn:
		r.outcome, r.withheld = checkInconclusive, "the lock may be orphaned"
	case facts[0].Is == check.RefusedWhileFree:
		r.outcome, r.withheld = checkInconclusive, "a process is refused a lock that the log shows as free"
	}
}

// noteLimits says what the log cannot show, and withholds a pass where that could hide a violation.
func (c *checkCommand) noteLimits(r *checkResult, all []interpretation) {
	log := r.log
	reentrant := slices.ContainsFunc(all, func(in interpretation) bool { return in.Counts })
	switch {
	case !log.Granted():
		r.withholdPass("no process ever acquired a lock in this log, so nothing was checked")
	case log.Unreliable:
		r.withholdPass("part of the log could not be read reliably; see the notes")
	case log.InferredProcesses && reentrant && c.answers["again"] == "":
		r.withholdPass("two processes may have been taken for one")
		r.note("A process acquires a lock that it already holds. If these are different processes, pass %s or one file each; otherwise pass --again counts or --again once.", log.ProcessFlag())
	case log.Processes() == 1:
		r.note("The log has only one process, so it says nothing about mutual exclusion.")
	}
	if total := r.verdicts.Belief.Total; c.clocks == 0 && total > time.Microsecond && total < time.Second {
		const step = 10 * time.Millisecond
		r.note("The overlap lasts only %s. If the clocks can differ by that much, pass --clocks %s.", tell.Span(total), total.Truncate(step)+step)
	}
	r.notes = slices.Concat(r.notes, log.Warnings, log.Remarks())
	if len(log.Unused) > 0 {
		r.note("Ignored fields: %s.", strings.Join(log.Unused, ", "))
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
