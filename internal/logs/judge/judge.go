// Package judge decides whether a log or a trace passes, fails or is inconclusive, and says why.
//
// [Verdicts] judges one history, and blames only as far as a log can show. [Incidents] groups what it
// found. [Log] compares the verdicts under every reading that a log allows, and adds the doubts of the
// reader and the audit. [Trace] is its counterpart for a simulated run, which has only one reading.
//
// In the favourable readings, one for each combination of answers to the open questions, each client
// acquires as late and releases as early as possible, and overlapping writes are ordered oldest holder
// first. The log fails if all of them have a violation. A violation in only some, or only in the
// unfavourable reading, is inconclusive. A log is checked in batches of locks and never cut by time, so
// no violation falls between two parts.
package judge

import (
	"slices"

	"locksim/check"
	"locksim/internal/logs/audit"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
	"locksim/internal/logs/read"
)

// Log judges a log under every interpretation. It fails if all of them find a violation, and is
// inconclusive if only some do, or if something in the log could hide one.
func Log(log *read.Log, options Options) (*Result, error) {
	if err := options.Validate(); err != nil {
		return nil, err
	}
	j := &logJudge{log: log, options: options, all: interpretations(&log.Log, &options)}
	// The order of the steps is that of the notes, and the first reason to withhold a pass is the summary.

	// Audit the default reading first, so that its index is garbage before any history is built.
	j.Anomalies = audit.Anomalies(log, j.all[0].Reading, options.NeverExpires && !hasTTL(&log.Log))
	// Set the outcome, and keep the verdicts of the most severe interpretation. The rest qualify these.
	j.evaluateAll()
	// Say what each open question changes. A clean verdict that depends on one becomes unknown.
	j.noteAlternatives()
	// Withhold a pass if the lock looks stuck, which is more telling than the general doubts below.
	j.noteSuspectedStall()
	// Withhold a pass if the log shows too little, or could not be read reliably.
	j.noteLimits()
	// Make an overlap merely possible if it may rest on a guess. No other step lowers a failure.
	j.noteGuesses()
	// Withhold a pass for an anomaly. No verdict changes after this.
	j.noteAnomalies()
	// Pass on the warnings, which change nothing.
	j.noteWarnings()
	// Confirm the promise verdict and group the violations, now that they are final.
	if err := j.finish(); err != nil {
		return nil, err
	}
	// Name the defaults on which the incidents depend, which needs the incidents.
	j.noteDefaults()
	return &j.Result, nil
}

// logJudge holds the state of one call of Log.
type logJudge struct {
	draft
	log     *read.Log
	options Options
	// all starts with the default interpretation.
	all []interpretation
}

func (j *logJudge) evaluateAll() {
	j.Outcome = Fail
	// Only one history is kept at a time. The default comes last because it is usually shown.
	shown := &j.all[len(j.all)-1]
	for i := range slices.Backward(j.all) {
		in := &j.all[i]
		j.evaluate(in)
		if !in.Worst {
			j.Outcome = min(j.Outcome, in.outcome())
		}
		if in.outcome() >= shown.outcome() {
			shown = in
		}
	}
	if shown != &j.all[0] {
		j.evaluate(shown)
	}
	if shown.outcome() > j.Outcome {
		j.Outcome, j.Assuming = Inconclusive, shown.assumptions
	}
	if shown.outcome() == Inconclusive {
		j.Assuming = append(j.Assuming, "the lock never expires")
	} else if shown.needsTTL {
		j.Verdicts.Promise = check.Promise{Status: check.Unknown, Breaches: []check.Breach{}}
	}
}

// evaluate replaces the history and the verdicts with those under an interpretation.
func (j *logJudge) evaluate(in *interpretation) {
	j.Events, j.record, j.Verdicts = nil, nil, nil
	j.Reading, j.Events = in.Reading, interpret.Events(&j.log.Log, in.Reading)
	j.record = check.ReadSource(j.Events)
	j.Verdicts = new(Verdicts(j.record))
	in.statuses = statusesOf(j.Verdicts)
	expiryMayExplain := func(b check.Breach) bool { return b.Kind != check.TokenOrder }
	in.needsTTL = slices.ContainsFunc(j.Verdicts.Promise.Breaches, expiryMayExplain) && j.options.lacksTTL(&j.log.Log)
	if in.needsTTL {
		in.statuses[0] = check.Unknown
	}
}

func hasTTL(log *oplog.Log) bool {
	return slices.ContainsFunc(log.Operations, func(o oplog.Operation) bool { return o.TTL > 0 })
}
