package logbook

import (
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/judge"
)

// Judge returns the verdicts on a history that was made from a log. It blames only as far as a log
// can show. A log shows that a holder went on after its lease expired, but not whether it could
// have known; and that two processes held a lock, but not what took it from the first. A process
// that waits when the log ends may still be served.
func Judge(h *history.History) check.Verdicts { return JudgeRecord(check.Read(h)) }

// JudgeRecord is [Judge] for a history that has been read, such as that of [Log.Events].
func JudgeRecord(record *check.Record) check.Verdicts { return judge.Verdicts(record) }

// Incident is a group of violations on one lock that overlap in time or follow from one expired lease.
type Incident struct {
	Lock     string
	From, To time.Duration
	// Kinds lists the kinds of breach and harm, "overlap", "deadlocked" and "stalled", in order of time.
	Kinds []string
	// Processes lists the processes involved, sorted by name.
	Processes []string
	// Charges points to the cause of each violation in the verdicts.
	Charges []*check.Charge

	origin judge.Origin
}

func newIncident(in judge.Incident) Incident {
	return Incident{
		Lock: in.Lock, From: in.From, To: in.To, Kinds: in.Kinds, Processes: in.Processes, Charges: in.Charges, origin: in.Origin,
	}
}

func (in Incident) internal() judge.Incident {
	return judge.Incident{
		Lock: in.Lock, From: in.From, To: in.To, Kinds: in.Kinds, Processes: in.Processes, Charges: in.Charges, Origin: in.origin,
	}
}

// Incidents groups all violations in v, the verdicts on h, in order of time.
func Incidents(h *history.History, v *check.Verdicts) []Incident { return IncidentsOf(h, v) }

// IncidentsOf is [Incidents] for any source of events.
func IncidentsOf(h history.Source, v *check.Verdicts) []Incident {
	return convert(judge.Incidents(h, v), newIncident)
}

// SilentHolder returns a process that is blamed for one of the incidents under r although it logs
// nothing under its grant once the lease has expired. It returns "" if there is none.
func (l *Log) SilentHolder(r Reading, incidents []Incident) string {
	return judge.SilentHolder(&l.parsed.Log, interpret.Reading(r), convert(incidents, Incident.internal))
}
