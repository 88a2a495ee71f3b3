package logbook

import (
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/audit"
	"locksim/internal/logs/interpret"
)

// Anomaly is something in a log that proves no violation, but may be the only sign of one.
type Anomaly struct {
	// Kind is one of [AnomalyKinds].
	Kind string `json:"kind"`
	// Verdict is the one that it puts in doubt: belief, damage, promise or progress.
	Verdict string `json:"verdict"`
	// Summary says in a few words what anomalies of this kind are.
	Summary string `json:"summary"`
	// Example describes the first occurrence, and Count is the number of all.
	Example string `json:"example"`
	Count   int    `json:"count"`
	// Advice says what it may mean, and how to settle that.
	Advice string `json:"advice"`
}

func newAnomaly(a anomaly.Anomaly) Anomaly { return Anomaly(a) }

// AnomalyKinds returns the names of all kinds of anomaly.
func AnomalyKinds() []string { return anomaly.Kinds() }

// Anomalies examines the records that the verdicts under r leave out. It returns one anomaly for
// each kind that occurs.
func (l *Log) Anomalies(r Reading) []Anomaly {
	return convert(audit.Anomalies(l.internal(), interpret.Reading(r), false), newAnomaly)
}

// Remarks describes suspicious writes that no verdict covers: those with an unknown outcome, and
// those made without a lock while another process held the one that guards the resource.
func (l *Log) Remarks() []string { return audit.Remarks(l.internal()) }
