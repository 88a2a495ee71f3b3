// Package anomaly is the catalogue of things in a log that prove no violation, but may be the only sign
// of one. Packages read and audit find them, and package judge withholds a pass for them.
package anomaly

// Anomaly describes all occurrences of one kind.
type Anomaly struct {
	// Kind is one of [Kinds].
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

// Kind identifies an entry of the catalogue.
type Kind int

// Causes are listed before the anomalies that follow from them.
const (
	UnknownEvent Kind = iota
	UnusedEvent
	MarkerText
	ConflictingOutcome
	CutOffRecord
	CoarseTime
	SimilarLocks
	UnnamedLock
	UnnamedResource
	MissingAcquire
	SharedOwner
	SharedProcess
	UnlockedWrite
	TokenZero
	UnknownWait
	PastDeadlock
	kindCount
)

// Set collects anomalies by kind. The zero value is empty, and a copy is independent.
type Set struct{ byKind [kindCount]Anomaly }

// EventMatching explains why an --event may match nothing.
const EventMatching = "A name without * or a placeholder matches only a whole event or message; for a part, write 'TEXT*=MEANING'."

var templates = [kindCount]Anomaly{
	UnknownEvent: {
		Kind: "unknown-event", Verdict: "belief", Summary: "an unrecognized event may be a grant or a write",
		Advice: "Say what it means with --event, as in --event NAME=acquired, NAME=wrote or 'Got lock {lock}=acquired'.",
	},
	UnusedEvent: {
		Kind: "unused-event", Verdict: "belief", Summary: "an --event matches no line", Advice: EventMatching,
	},
	MarkerText: {
		Kind: "marker-text", Verdict: "belief", Summary: "a marker that was read as a refusal may be a grant",
		Advice: "If such text is only a remark, pass --marker-remarks.",
	},
	ConflictingOutcome: {
		Kind: "conflicting-outcome", Verdict: "belief", Summary: "a record that was read as a refusal may be a grant",
		Advice: "If the field is about something else, ignore it with --field type=; " +
			"if it is about the lock, name it with --field type=NAME.",
	},
	CutOffRecord: {
		Kind: "cut-off", Verdict: "belief", Summary: "the line that is cut off may be a second grant",
		Advice: "Copy the log again, or remove that line.",
	},
	CoarseTime: {
		Kind: "coarse-time", Verdict: "belief", Summary: "the times are too coarse to tell whether two holds overlap",
		Advice: "Log fractions of a second, as with log.Lmicroseconds in Go; a spreadsheet may have dropped them.",
	},
	SimilarLocks: {
		Kind: "similar-locks", Verdict: "belief", Summary: "two locks that are held at once have almost the same name",
		Advice: "They were taken as different locks. If they are one, or are meant to be, the holders overlap.",
	},
	UnnamedLock: {
		Kind: "unnamed-lock", Verdict: "belief", Summary: "some grants do not name their lock",
		Advice: "Such grants were only checked against each other.",
	},
	UnnamedResource: {
		Kind: "unnamed-resource", Verdict: "damage", Summary: "some reads or writes do not name their resource",
		Advice: "They were only checked against each other. Name their field with --field resource=NAME.",
	},
	MissingAcquire: {
		Kind: "missing-acquire", Verdict: "belief", Summary: "a process acts as a holder, but its acquire is not in the log",
		Advice: "The two may have overlapped. If the log was rotated, give all its files, and join those of one process. " +
			"If one holder logs as several workers, pass --field worker= with no name.",
	},
	SharedOwner: {
		Kind: "shared-owner", Verdict: "belief", Summary: "two processes hold a lock under the same owner",
		Advice: "They were taken as one holder. If they must exclude each other, pass --field owner= with no name.",
	},
	SharedProcess: {
		Kind: "shared-process", Verdict: "belief", Summary: "one process holds a lock under two owners or tokens",
		Advice: "They were taken as one holder. Tell them apart with --field worker=NAME, as in --field worker=owner.",
	},
	UnlockedWrite: {
		Kind: "unlocked-write", Verdict: "damage", Summary: "a process writes without holding the lock",
		Advice: "That may have overwritten the holder's data.",
	},
	TokenZero: {
		Kind: "zero-token", Verdict: "promise", Summary: "a fencing token may have been reset to 0",
		Advice: "Either the counter was reset, which breaks fencing, or 0 stands for no token.",
	},
	UnknownWait: {
		Kind: "unknown-wait", Verdict: "progress", Summary: "an unrecognized event may be part of a deadlock",
		Advice: "If it means that the process waits, pass --event NAME=acquiring.",
	},
	PastDeadlock: {
		Kind: "past-deadlock", Verdict: "progress", Summary: "processes waited for each other until one exited",
		Advice: "Unless a timeout would have ended the wait, this was a deadlock.",
	},
}

// Add counts an anomaly. Only the first of its kind is described, because there may be millions.
func (s *Set) Add(kind Kind, describe func() string) {
	if s.byKind[kind].Count == 0 {
		s.byKind[kind] = templates[kind]
		s.byKind[kind].Example = describe()
	}
	s.byKind[kind].Count++
}

// Merge adds the anomalies of other.
func (s *Set) Merge(other *Set) {
	for kind, anomaly := range other.byKind {
		if s.byKind[kind].Count == 0 {
			s.byKind[kind] = anomaly
		} else {
			s.byKind[kind].Count += anomaly.Count
		}
	}
}

// List returns one anomaly for each kind that occurs, causes first.
func (s *Set) List() []Anomaly {
	var list []Anomaly
	for _, anomaly := range s.byKind {
		if anomaly.Count > 0 {
			list = append(list, anomaly)
		}
	}
	return list
}

// Kinds returns the names of all kinds of anomaly.
func Kinds() []string {
	var kinds []string
	for _, template := range templates {
		kinds = append(kinds, template.Kind)
	}
	return kinds
}
