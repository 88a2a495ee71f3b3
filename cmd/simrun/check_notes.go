package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/check"
	"locksim/tell"
)

// noteAlternatives says how each open question changes the verdicts. Unless r is presented under
// stated assumptions, a clean verdict that depends on one becomes unknown.
func (r *checkResult) noteAlternatives(all []interpretation) {
	base, v := all[0].statuses, &r.verdicts
	for _, in := range all[1:] {
		switch changed, q := in.statuses.unlike(base), in.question; {
		case changed == "", q == nil && !in.statuses.violated() && !base.violated():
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
		r.note("A process acquires a lock that it already holds. If these are different processes, give one file each, or pass %s; otherwise pass --again counts or --again once.", log.ProcessFlag())
	case log.Processes() == 1:
		r.uncontended = true
		r.note("The log has only one process, so it says nothing about mutual exclusion.")
	case !log.Contended():
		r.uncontended = true
		r.note("No lock is requested by two processes, so mutual exclusion was not tested. If one lock has several names here, pass --field lock=NAME.")
	}
	for _, guess := range log.Guesses {
		if r.verdicts.Belief.Status == check.Overlapping {
			r.outcome, r.assumptions = checkInconclusive, append(r.assumptions, guess.If)
			r.note("%s", guess.Note)
		}
	}
	c.noteAnomalies(r)
	if total := r.verdicts.Belief.Total; c.clocks == 0 && total > time.Microsecond && total < time.Second {
		const step = 10 * time.Millisecond
		r.note("The overlap lasts only %s. If the clocks can differ by that much, pass --clocks %s. "+
			"A release that is logged only after it returns causes this too: log its start.", tell.Span(total), total.Truncate(step)+step)
	}
	r.notes = slices.Concat(r.notes, log.Warnings, log.Remarks())
	if len(log.Unused) > 0 {
		r.note("Ignored fields: %s.", strings.Join(log.Unused, ", "))
	}
}

// noteAnomalies lists the anomalies. Each that is not allowed rules out a pass, and makes the verdict
// that it concerns unknown.
func (c *checkCommand) noteAnomalies(r *checkResult) {
	v := &r.verdicts
	statuses := map[string]*check.Status{"promise": &v.Promise.Status, "belief": &v.Belief.Status, "damage": &v.Damage.Status, "progress": &v.Progress.Status}
	for _, a := range r.anomalies {
		text := a.Example
		if a.Count > 1 {
			text += fmt.Sprintf(" The log has %d more like it.", a.Count-1)
		}
		if slices.Contains(c.allowed, a.Kind) {
			r.note("Allowed as %s: %s", a.Kind, text)
			continue
		}
		r.note("%s %s If this is expected, pass --allow %s.", text, a.Advice, a.Kind)
		if a.Verdict == "belief" {
			r.withholdPass(a.Summary) // An unseen holder puts all safety verdicts in doubt.
		} else if r.outcome == checkPassed {
			r.outcome, r.withheld = checkInconclusive, a.Summary
		}
		if status := statuses[a.Verdict]; !isViolation(*status) {
			*status = check.Unknown
		}
	}
}

// noteDefaults names the defaults on which an incident depends.
func (c *checkCommand) noteDefaults(r *checkResult) {
	if r.outcome != checkPassed && r.log.Duplicates > 0 {
		r.note("The log has %s. If lines were shipped or exported twice, pass --drop-duplicates.", tell.Count(r.log.Duplicates, "duplicate record"))
	}
	breaches := r.verdicts.Promise.Breaches
	if c.clocks == 0 && slices.ContainsFunc(breaches, func(b check.Breach) bool { return b.Early > 0 && b.Early < time.Second }) {
		r.note("A lease ends less than 1 s early. Clock skew can cause that, and so can logging an acquire only after it returns: pass --clocks, or log its start.")
	}
	if slices.ContainsFunc(breaches, func(b check.Breach) bool { return b.Kind == check.ConfirmedAfterLoss }) {
		r.note("If a renewal only ran concurrently with its release, log the start of both. If the log begins inside a re-entrant hold, pass --again counts.")
	}
	if slices.ContainsFunc(breaches, func(b check.Breach) bool { return b.Kind == check.LostLease }) {
		r.note("A failed renewal is taken as the service's answer that the lock is lost. If the event means a transient error, " +
			"pass --event NAME=renew_timeout; if the holder gave up by itself, --event NAME=stepped_down.")
	}
	if holder := r.log.SilentHolder(r.reading, r.incidents); holder != "" && c.answers["unreleased"] == "" {
		r.note("%s never releases its lock, and counts as a holder after its TTL. If it was killed or leaves the lock to expire, pass --unreleased expired.", holder)
	}
	if r.verdicts.Progress.Status == check.Deadlocked && c.answers["term"] == "" && r.log.Termless() {
		r.note("The log gives no TTL, so the locks are taken not to expire. If a TTL would end the deadlock, pass it, as in --term 30s.")
	}
}
