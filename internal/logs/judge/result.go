package judge

import (
	"cmp"
	"fmt"
	"strings"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/interpret"
	"locksim/internal/simulator/linearizability"
	"locksim/tell"
)

// Outcome is the overall answer, in order of severity.
type Outcome int

// The outcomes.
const (
	Pass Outcome = iota
	Inconclusive
	Fail
)

func (o Outcome) String() string { return [...]string{"pass", "inconclusive", "fail"}[o] }

// Result is the answer for a whole log or trace. logbook.Result documents the fields.
type Result struct {
	Outcome   Outcome
	Summary   string
	Assuming  []string
	Notes     []string
	Incidents []Incident
	Anomalies []anomaly.Anomaly
	Verdicts  *check.Verdicts
	Porcupine check.Status
	Reading   interpret.Reading
	Events    history.Source
}

// draft is a Result that is still being decided.
type draft struct {
	Result
	// record is Events as the checkers see it, until finish.
	record *check.Record
	// withheld says why a result without violations is not a pass.
	withheld string
	// uncontended reports that no two processes ask for one lock, so a pass says little.
	uncontended bool
}

func (d *draft) note(format string, args ...any) {
	d.Notes = append(d.Notes, fmt.Sprintf(format, args...))
}

// withholdPass makes a pass inconclusive and its safety verdicts unknown.
func (d *draft) withholdPass(reason string) {
	if d.Outcome == Pass {
		d.Outcome, d.withheld = Inconclusive, reason
		d.Verdicts.Promise.Status, d.Verdicts.Belief.Status, d.Verdicts.Damage.Status = check.Unknown, check.Unknown, check.Unknown
	}
}

// finish has porcupine confirm the final promise verdict, groups the violations, and writes the summary.
func (d *draft) finish() (err error) {
	if d.Porcupine, err = linearizability.Confirm(d.record, d.Verdicts.Promise.Status); err != nil {
		return err
	}
	d.record = nil // It is most of the memory of a long log.
	d.Incidents = Incidents(d.Events, d.Verdicts)
	d.Summary = d.summary()
	return nil
}

func (d *draft) summary() string {
	switch {
	case d.Outcome == Pass && d.uncontended:
		return "no violation found, but no two processes contend for a lock"
	case d.Outcome == Pass:
		return "no violation found"
	case d.Outcome == Fail:
		return tell.Count(len(d.Incidents), "incident")
	}
	return cmp.Or(d.withheld, tell.Count(len(d.Incidents), "possible incident")+", if "+strings.Join(d.Assuming, " and "))
}
