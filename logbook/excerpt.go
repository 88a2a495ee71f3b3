package logbook

import (
	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/judge"
)

// Around returns the part of a long log around the first incident in v, the verdicts on its history
// h. It returns a short log whole, and nil for a long log without an incident.
func (l *Log) Around(h *history.History, v *check.Verdicts) *Log {
	if l.Short() {
		return l
	}
	incidents := Incidents(h, v)
	if len(incidents) == 0 {
		return nil
	}
	return l.Excerpt(&incidents[0], Reading{})
}

// Short reports whether the whole log fits a timeline.
func (l *Log) Short() bool { return judge.Short(&l.parsed.Log) }

// Excerpt returns the operations that show an incident under r, or the start of the log if in is
// nil. It is meant for display: only the verdicts on the whole log are complete.
func (l *Log) Excerpt(in *Incident, r Reading) *Log {
	var shown *judge.Incident
	if in != nil {
		shown = new(in.internal())
	}
	part := *l
	part.parsed.Log = judge.Excerpt(&l.parsed.Log, shown, interpret.Reading(r))
	return &part
}
