package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/check"
	"locksim/internal/logs/audit"
	"locksim/internal/logs/read"
	"locksim/tell"
)

// noteAlternatives says how each open question changes the verdicts. Unless the result is given under
// stated assumptions, a clean verdict that depends on one becomes unknown.
func (j *logJudge) noteAlternatives() {
	base, v := j.all[0].statuses, j.Verdicts
	for _, in := range j.all[1:] {
		switch changed, q := in.statuses.unlike(base), in.question; {
		case changed == "", q == nil && !in.statuses.violated() && !base.violated():
		case q != nil:
			j.note("If %s: %s. If %s: %s. Pass --%s %s or --%s %s.",
				q.Either.If, changed, q.Or.If, base.unlike(in.statuses), q.Flag, q.Either.Value, q.Flag, q.Or.Value)
		default:
			j.note("Possible if %s: %s.", strings.Join(in.assumptions, " and "), changed)
		}
		for i, status := range []*check.Status{&v.Promise.Status, &v.Belief.Status, &v.Damage.Status, &v.Progress.Status} {
			if j.Assuming == nil && in.statuses[i] != base[i] && !isViolation(*status) {
				*status = check.Unknown
			}
		}
	}
	if slices.ContainsFunc(j.all, func(in interpretation) bool { return in.needsTTL }) {
		j.note("The log gives no TTL. If the lock never expires, its promise is broken; " +
			"otherwise expiry may explain the second grant. Pass --term none or, for example, --term 30s.")
	}
}

// noteSuspectedStall makes a pass inconclusive if the lock looks stuck when the log ends.
func (j *logJudge) noteSuspectedStall() {
	facts := j.Verdicts.Progress.Facts
	switch {
	case j.Outcome != Pass || len(facts) == 0:
	case facts[0].Is == check.MayOwn:
		j.Outcome, j.withheld = Inconclusive, "the lock may be orphaned"
	case facts[0].Is == check.RefusedWhileFree:
		j.Outcome, j.withheld = Inconclusive, "a process is refused a lock that the log shows as free"
	}
}

// noteLimits says what the log cannot show, and withholds a pass where that could hide a violation.
func (j *logJudge) noteLimits() {
	log := j.log
	reentrant := slices.ContainsFunc(j.all, func(in interpretation) bool { return in.Counts })
	switch {
	case !log.Granted():
		j.withholdPass("no process ever acquired a lock in this log, so nothing was checked")
	case log.Unreliable:
		j.withholdPass("part of the log could not be read reliably; see the notes")
	case log.FromLibrary && log.Processes() == 1:
		j.withholdPass("the log has only one process, so mutual exclusion was not tested")
		j.note("Give the logs of all replicas, one file each. If this file holds several, keep their names, "+
			"as with kubectl logs --prefix, or pass %s.", log.ProcessFlag())
	case log.InferredProcesses && reentrant && j.options.Again == "":
		j.withholdPass("two processes may have been taken for one")
		j.note("A process acquires a lock that it already holds. If these are different processes, give one file each, "+
			"or pass %s; otherwise pass --again counts or --again once.", log.ProcessFlag())
	case log.Processes() == 1:
		j.uncontended = true
		j.note("The log has only one process, so it says nothing about mutual exclusion.")
	case !log.Contended():
		j.uncontended = true
		j.note("No lock is requested by two processes, so mutual exclusion was not tested. " +
			"If one lock has several names here, pass --field lock=NAME.")
	}
}

// noteGuesses states the guesses of the reader as assumptions, if there is an overlap that may rest on them.
func (j *logJudge) noteGuesses() {
	guesses := j.log.Guesses
	if j.log.SilentExits && j.options.Unreleased == "" {
		guesses = append(slices.Clip(guesses), read.Guess{
			If: "the earlier holder was still running",
			Note: "This library logs nothing when its process stops, so a restart or a rolling deploy looks like an overlap. " +
				"If the holder kept running, pass --unreleased held.",
		})
	}
	for _, guess := range guesses {
		if j.Verdicts.Belief.Status == check.Overlapping {
			j.Outcome, j.Assuming = Inconclusive, append(j.Assuming, guess.If)
			j.note("%s", guess.Note)
		}
	}
}

// noteWarnings adds the notes that do not affect the outcome.
func (j *logJudge) noteWarnings() {
	log := j.log
	if total := j.Verdicts.Belief.Total; j.options.Clocks == 0 && total > time.Microsecond && total < time.Second {
		const step = 10 * time.Millisecond
		j.note("The overlap lasts only %s. If the clocks can differ by that much, pass --clocks %s. "+
			"A release that is logged only after it returns causes this too: log its start.", tell.Span(total), total.Truncate(step)+step)
	}
	if j.Verdicts.Belief.Total == time.Nanosecond {
		j.note("The log shows that the holds overlap, but not for how long.")
	}
	j.Notes = slices.Concat(j.Notes, log.Warnings, audit.Remarks(log))
	if len(log.Unused) > 0 {
		j.note("Ignored fields: %s.", strings.Join(log.Unused, ", "))
	}
}

// noteAnomalies lists the anomalies. Each that is not allowed rules out a pass, and makes the verdict
// that it concerns unknown.
func (j *logJudge) noteAnomalies() {
	v := j.Verdicts
	statuses := map[string]*check.Status{
		"promise": &v.Promise.Status, "belief": &v.Belief.Status, "damage": &v.Damage.Status, "progress": &v.Progress.Status,
	}
	for _, a := range j.Anomalies {
		text := a.Example
		if a.Count > 1 {
			text += fmt.Sprintf(" The log has %d more like it.", a.Count-1)
		}
		if slices.Contains(j.options.Allow, a.Kind) {
			j.note("Allowed as %s: %s", a.Kind, text)
			continue
		}
		j.note("%s %s If this is expected, pass --allow %s.", text, a.Advice, a.Kind)
		if a.Verdict == "belief" {
			j.withholdPass(a.Summary) // An unseen holder puts all safety verdicts in doubt.
		} else if j.Outcome == Pass {
			j.Outcome, j.withheld = Inconclusive, a.Summary
		}
		if status := statuses[a.Verdict]; !isViolation(*status) {
			*status = check.Unknown
		}
	}
}

// noteDefaults names the defaults on which an incident depends.
func (j *logJudge) noteDefaults() {
	if j.Outcome != Pass && j.log.Duplicates > 0 {
		j.note("The log has %s. If lines were shipped or exported twice, pass --drop-duplicates.",
			tell.Count(j.log.Duplicates, "duplicate record"))
	}
	breaches := j.Verdicts.Promise.Breaches
	isSlightlyEarly := func(b check.Breach) bool { return b.Early > 0 && b.Early < time.Second }
	if j.options.Clocks == 0 && slices.ContainsFunc(breaches, isSlightlyEarly) {
		j.note("A lease ends less than 1 s early. Clock skew can cause that, and so can logging an acquire only after it returns: " +
			"pass --clocks, or log its start.")
	}
	if slices.ContainsFunc(breaches, func(b check.Breach) bool { return b.Kind == check.ConfirmedAfterLoss }) {
		j.note("If a renewal only ran concurrently with its release, log the start of both. " +
			"If the log begins inside a re-entrant hold, pass --again counts.")
	}
	if slices.ContainsFunc(breaches, func(b check.Breach) bool { return b.Kind == check.LostLease }) {
		j.note("A failed renewal is taken as the service's answer that the lock is lost. If the event means a transient error, " +
			"pass --event NAME=renew_timeout; if the holder gave up by itself, --event NAME=stepped_down.")
	}
	if holder := SilentHolder(&j.log.Log, j.Reading, j.Incidents); holder != "" && j.options.Unreleased == "" {
		j.note("%s never releases its lock, and counts as a holder after its TTL. "+
			"If it was killed or leaves the lock to expire, pass --unreleased expired.", holder)
	}
	if j.Verdicts.Progress.Status == check.Deadlocked && j.options.lacksTTL(&j.log.Log) {
		j.note("The log gives no TTL, so the locks are taken not to expire. If a TTL would end the deadlock, pass it, as in --term 30s.")
	}
}
