package logbook

import (
	"cmp"
	"fmt"
	"time"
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

type anomalyKind int

// Causes are listed before the anomalies that follow from them.
const (
	unknownEvent anomalyKind = iota
	markerText
	conflictingOutcome
	cutOffRecord
	coarseTime
	similarLocks
	unnamedLock
	unnamedResource
	missingAcquire
	sharedOwner
	sharedProcess
	unlockedWrite
	tokenZero
	unknownWait
	pastDeadlock
	anomalyKindCount
)

// anomalySet has one entry for each kind. Its Count is zero if there is no such anomaly.
type anomalySet [anomalyKindCount]Anomaly

var anomalyTemplates = anomalySet{
	unknownEvent: {
		Kind: "unknown-event", Verdict: "belief", Summary: "an unrecognized event may be a grant or a write",
		Advice: "Say what it means with --event, as in --event NAME=acquired, NAME=wrote or 'Got lock {lock}=acquired'.",
	},
	markerText: {
		Kind: "marker-text", Verdict: "belief", Summary: "a marker that was read as a refusal may be a grant",
		Advice: "If such text is only a remark, pass --marker-remarks.",
	},
	conflictingOutcome: {
		Kind: "conflicting-outcome", Verdict: "belief", Summary: "a record that was read as a refusal may be a grant",
		Advice: "If the field is about something else, ignore it with --field type=; if it is about the lock, name it with --field type=NAME.",
	},
	cutOffRecord: {
		Kind: "cut-off", Verdict: "belief", Summary: "the line that is cut off may be a second grant",
		Advice: "Copy the log again, or remove that line.",
	},
	coarseTime: {
		Kind: "coarse-time", Verdict: "belief", Summary: "the times are too coarse to tell whether two holds overlap",
		Advice: "Log fractions of a second, as with log.Lmicroseconds in Go; a spreadsheet may have dropped them.",
	},
	similarLocks: {
		Kind: "similar-locks", Verdict: "belief", Summary: "two locks that are held at once have almost the same name",
		Advice: "They were taken as different locks. If they are one, or are meant to be, the holders overlap.",
	},
	unnamedLock: {
		Kind: "unnamed-lock", Verdict: "belief", Summary: "some grants do not name their lock",
		Advice: "Such grants were only checked against each other.",
	},
	unnamedResource: {
		Kind: "unnamed-resource", Verdict: "damage", Summary: "some reads or writes do not name their resource",
		Advice: "They were only checked against each other. Name their field with --field resource=NAME.",
	},
	missingAcquire: {
		Kind: "missing-acquire", Verdict: "belief", Summary: "a process acts as a holder, but its acquire is not in the log",
		Advice: "The two may have overlapped. If the log was rotated, give all its files, and join those of one process. " +
			"If one holder logs as several workers, pass --field worker= with no name.",
	},
	sharedOwner: {
		Kind: "shared-owner", Verdict: "belief", Summary: "two processes hold a lock under the same owner",
		Advice: "They were taken as one holder. If they must exclude each other, pass --field owner= with no name.",
	},
	sharedProcess: {
		Kind: "shared-process", Verdict: "belief", Summary: "one process holds a lock under two owners or tokens",
		Advice: "They were taken as one holder. Tell them apart with --field worker=NAME, as in --field worker=owner.",
	},
	unlockedWrite: {
		Kind: "unlocked-write", Verdict: "damage", Summary: "a process writes without holding the lock",
		Advice: "That may have overwritten the holder's data.",
	},
	tokenZero: {
		Kind: "zero-token", Verdict: "promise", Summary: "a fencing token may have been reset to 0",
		Advice: "Either the counter was reset, which breaks fencing, or 0 stands for no token.",
	},
	unknownWait: {
		Kind: "unknown-wait", Verdict: "progress", Summary: "an unrecognized event may be part of a deadlock",
		Advice: "If it means that the process waits, pass --event NAME=acquiring.",
	},
	pastDeadlock: {
		Kind: "past-deadlock", Verdict: "progress", Summary: "processes waited for each other until one exited",
		Advice: "Unless a timeout would have ended the wait, this was a deadlock.",
	},
}

// add counts an anomaly. Only the first of its kind is described, because there may be millions.
func (s *anomalySet) add(kind anomalyKind, describe func() string) {
	if s[kind].Count == 0 {
		s[kind] = anomalyTemplates[kind]
		s[kind].Example = describe()
	}
	s[kind].Count++
}

// merge adds the anomalies of other.
func (s *anomalySet) merge(other *anomalySet) {
	for kind, anomaly := range other {
		if s[kind].Count == 0 {
			s[kind] = anomaly
		} else {
			s[kind].Count += anomaly.Count
		}
	}
}

// AnomalyKinds returns the names of all kinds of anomaly.
func AnomalyKinds() []string {
	var kinds []string
	for _, template := range anomalyTemplates {
		kinds = append(kinds, template.Kind)
	}
	return kinds
}

// Anomalies examines the records that the verdicts under r leave out. It returns one anomaly for
// each kind that occurs.
func (l *Log) Anomalies(r Reading) []Anomaly {
	a := &auditor{converter: l.newConverter(r), found: l.anomalies, skew: int64(r.Clocks)}
	a.shrink = 0 // Each question to rival is widened by the skew instead.
	a.auditGrants()
	a.auditLockNames()
	a.auditCutOffLines()
	a.auditWrites()
	a.auditTokens()
	a.auditWaits()
	a.auditSkippedWaits()
	var list []Anomaly
	for _, anomaly := range a.found {
		if anomaly.Count > 0 {
			list = append(list, anomaly)
		}
	}
	return list
}

// auditor holds the state of one call of Anomalies.
type auditor struct {
	*converter
	found anomalySet
	skew  int64
	// holds is built by the first call of rival. Most logs never need it.
	holds []hold
}

func (l *Log) lockName(lock nameID) string { return cmp.Or(l.names[lock], "the lock") }

func seconds(nanoseconds int64) string {
	return fmt.Sprintf("%.3f", time.Duration(nanoseconds).Seconds())
}
