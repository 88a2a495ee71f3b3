package logbook

import (
	"io"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/judge"
	"locksim/internal/logs/read"
)

// CheckOptions state what a log does not say. Each field is a flag of simrun check. The zero value leaves
// every question open.
type CheckOptions struct {
	// Term is the TTL of grants whose records give none (--term 30s). Zero means that it is not known.
	Term time.Duration
	// NeverExpires states that such grants have no TTL (--term none). Term must then be zero.
	NeverExpires bool
	// Clocks is the greatest skew between the clocks that the times come from.
	Clocks time.Duration
	// FailedRelease is "held" if a failed release leaves the lock held, or "unknown" if it may free it.
	// If it is empty, both are tried.
	FailedRelease string
	// Again is "counts" if each re-entrant acquire needs its own release, or "once" if one release is
	// enough. If it is empty, both are tried.
	Again string
	// Unreleased is "expired" if a holder that logs nothing more has stopped after its TTL, or "held" if it
	// still acts as one. If it is empty, "held" is assumed, with a note where that matters.
	Unreleased string
	// Allow lists the [AnomalyKinds] that do not rule out a pass.
	Allow []string
}

// Validate returns the error that [Log.Check] would return for o, so that a caller can find it before
// reading a long log.
func (o CheckOptions) Validate() error { return (*judge.Options)(&o).Validate() }

// Outcome is the overall answer of a check.
type Outcome string

const (
	// Pass means that no reading of the input has a violation, and that it shows no sign of a hidden
	// one. docs/guide/check-logs.md lists what a pass can miss.
	Pass Outcome = "pass"
	// Fail means that the input has a violation however its open questions are answered.
	Fail Outcome = "fail"
	// Inconclusive means that a violation is possible, or that the input shows too little.
	Inconclusive Outcome = "inconclusive"
)

// Result is the answer of simrun check.
type Result struct {
	Outcome Outcome
	// Summary gives the reason in a few words, such as "2 incidents".
	Summary string
	// Assuming lists what must be true for the violations to be real, in words that follow "if". It is
	// empty unless they are only possible.
	Assuming []string
	// Notes describe the open questions, the anomalies and the warnings, with the flags that settle them.
	Notes []string
	// Incidents groups the violations in Verdicts, in order of time.
	Incidents []Incident
	// Anomalies has one entry for each kind that occurs, whether or not it is allowed.
	Anomalies []Anomaly
	// Verdicts are those on Events, except that a clean one is unknown if something puts it in doubt.
	// Their causes are data, which tell.Causes(Events) puts into words.
	Verdicts *check.Verdicts
	// Porcupine is the promise verdict of the second, independent checker. It is unknown for a very long input.
	Porcupine check.Status
	// Reading is the most severe one that was tried. It is zero for a trace.
	Reading Reading
	// Events is the history under Reading, to which Verdicts refers by position.
	Events history.Source
}

// Check judges the log under every reading that the options leave open, as simrun check does. A violation
// is not an error: an error means that an option is invalid, or that locksim's own checkers disagree.
func (l *Log) Check(options CheckOptions) (*Result, error) {
	r, err := judge.Log(l.internal(), judge.Options(options))
	if err != nil {
		return nil, err
	}
	return newResult(r), nil
}

// CheckTrace reads and judges a trace that simrun run --trace wrote, as simrun check does.
func CheckTrace(trace io.Reader) (*Result, error) {
	h, err := read.Trace(trace)
	if err != nil {
		return nil, err
	}
	r, err := judge.Trace(h)
	if err != nil {
		return nil, err
	}
	return newResult(r), nil
}

func newResult(r *judge.Result) *Result {
	return &Result{
		Outcome: Outcome(r.Outcome.String()), Summary: r.Summary, Assuming: r.Assuming, Notes: r.Notes,
		Incidents: convert(r.Incidents, newIncident), Anomalies: convert(r.Anomalies, newAnomaly),
		Verdicts: r.Verdicts, Porcupine: r.Porcupine, Reading: Reading(r.Reading), Events: r.Events,
	}
}
