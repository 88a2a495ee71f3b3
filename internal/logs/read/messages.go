package read

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/base/marker"
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// Many services have no field for the operation, and log a message such as "lock acquired". Others
// log such a message beside a proper record, and reading both would count the operation twice.

// provenance says what an entry was read from.
type provenance uint8

const (
	// fromRecord is a record with an f, or a marker.
	fromRecord provenance = iota
	// fromVagueRecord is one that nothing ties to a lock, until dropBusinessEvents has decided.
	fromVagueRecord
	fromMessage
	// fromAnonymousMessage is a message without a process field.
	fromAnonymousMessage
	// fromDefinedMessage is one that the user gave a meaning, so it is never dropped.
	fromDefinedMessage
)

// messageState is what the reader knows about the messages of a log.
type messageState struct {
	// read reports that some entry comes from a message.
	read bool
	// recordsNameProcesses reports that some other lock record has a process field.
	recordsNameProcesses bool
	// hasUnnamedGrant reports a grant in a message that has no lock field and was not defined.
	hasUnnamedGrant bool
	// unreadable is the first lock message that could not be read.
	unreadable error
	// firstGrant describes the first other message that sounds like a grant.
	firstGrant string
	// unknown counts the messages that sound like grants or writes, and that no record explains.
	unknown anomaly.Set
}

func (v view) message() string {
	if message := v.get(messageField); message != "" {
		return message
	}
	return v.ConsoleMessage()
}

// fillers are the words that a sentence adds to an event name.
var fillers = []string{"successfully", "the", "a", "distributed", "redis", "advisory", "still"}

// eventNameIn returns the event name in a message such as "Successfully acquired the lock after 2
// retries", or "". Any other addition could change the meaning, as "by another process" does.
func (s *schema) eventNameIn(message string) string {
	const longestName, longestSentence = 40, 100
	if _, defined := s.definition(message); defined {
		return message
	}
	if len(message) <= longestName {
		if e, _ := s.parseEvent(message); e.verb != 0 {
			return message
		}
	}
	if len(message) > longestSentence {
		return ""
	}
	lower := strings.ToLower(message)
	if !strings.Contains(lower, "lock") || !operationStems.occurIn(lower) && !requestStems.occurIn(lower) {
		return ""
	}
	words := slices.DeleteFunc(strings.Fields(lower), func(word string) bool { return slices.Contains(fillers, word) })
	for n := min(len(words), 4); n >= 2; n-- {
		name := strings.TrimRight(strings.Join(words[:n], " "), ".,:!")
		if e, _ := s.parseEvent(name); e.outcome != 0 && (n == len(words) || marker.IsRemark(strings.Join(words[n:], " "))) {
			return name
		}
	}
	return ""
}

// addMessage adds v if its message is an event name, and reports whether it is one. An error in a
// message that the user did not define is left to resolveMessages.
func (r *reader) addMessage(v view, message string) (bool, error) {
	if message = r.schema.eventNameIn(message); message == "" {
		return false, nil
	}
	_, defined := r.schema.definition(message)
	event, namesLock := r.schema.parseEvent(message)
	hasLock := v.get(lockField) != ""
	if event.verb == 0 || !defined && (event.outcome == 0 && v.outcome(event) == 0 || !namesLock && !hasLock) {
		return r.schema.use(message), nil
	}
	source := fromMessage
	if defined {
		source = fromDefinedMessage
	} else if v.get(processField) == "" {
		source = fromAnonymousMessage
	}
	err := r.addEvent(v, message, source)
	if err == nil || defined {
		r.messages.read = true
		return true, err
	}
	if r.messages.unreadable == nil && !v.Unterminated {
		r.messages.unreadable = &Error{r.source, v.Line, err}
	}
	switch {
	case event.verb != oplog.Acquire || event.outcome != oplog.Succeeded:
	case hasLock:
		r.log.Anomalies.Add(anomaly.UnknownEvent, func() string {
			return escape.Line(fmt.Sprintf("%s was skipped: %v.", r.position(r.source, v.Line), err))
		})
	default:
		r.addClaims(v, false, anyLock)
	}
	return true, nil
}

// resolveMessages drops the messages that only repeat records. If the log relies on the others, a
// message that was not understood matters as much as a record.
func (r *reader) resolveMessages() error {
	if !r.messages.read {
		return nil
	}
	r.dropEchoes()
	if !slices.ContainsFunc(r.entries, func(e entry) bool { return e.provenance != fromRecord && !e.isWait() }) {
		return nil
	}
	r.describe("events from messages")
	r.messages.hasUnnamedGrant = slices.ContainsFunc(r.entries, func(e entry) bool {
		return e.Acquired() && e.Lock == 0 && (e.provenance == fromMessage || e.provenance == fromAnonymousMessage)
	})
	r.log.Anomalies.Merge(&r.messages.unknown)
	if r.messages.unreadable != nil && r.SkipDamaged {
		r.warn("Unreadable messages were skipped, the first in %v.", r.messages.unreadable)
		r.log.Unreliable = true
		return nil
	}
	return r.messages.unreadable
}

// dropEchoes drops the messages of processes that also log records. A dropped grant that repeats
// no record is an anomaly.
func (r *reader) dropEchoes() {
	recorded := grantTimes(r.entries, func(e *entry) (oplog.NameID, bool) { return e.Process, e.provenance == fromRecord })
	// usesMessages marks the processes with a grant in a message that the user has defined.
	recordsAcquires, usesMessages := make([]bool, len(r.names.Names())), make([]bool, len(r.names.Names()))
	for i := range r.entries {
		e := &r.entries[i]
		recordsAcquires[e.Process] = recordsAcquires[e.Process] || e.provenance == fromRecord && e.Verb == oplog.Acquire
		usesMessages[e.Process] = usesMessages[e.Process] || e.provenance == fromDefinedMessage && e.Acquired()
	}
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool {
		// A message without a process may repeat anybody's record, or come from another service.
		times := recorded[e.Process]
		anonymous := e.provenance == fromAnonymousMessage && r.messages.recordsNameProcesses && len(recorded) > 0
		isEcho := times != nil || anonymous || e.isWait() && recordsAcquires[e.Process]
		if e.provenance == fromRecord || e.provenance == fromDefinedMessage || !isEcho {
			return false
		}
		if usesMessages[e.Process] && times != nil && e.at < times[0]-EchoWindow {
			return false // The process logged messages until it began to log records.
		}
		if e.Acquired() && !hasEcho(times, e.at) {
			r.addUnsupportedClaim(&r.log.Anomalies, e.source, e.line)
		}
		if e.Verb == oplog.Acquire && e.Outcome == oplog.Invoked && e.Lock != 0 {
			r.addWait(SkippedWait{
				stamp: logtime.Stamp{At: e.at, Kind: e.kind}, Process: e.Process, Lock: e.Lock,
				File: r.sources[e.source].Name, Line: int(e.line), Text: "acquiring",
			})
		}
		r.log.Skipped++
		return true
	})
}

// grantTimes returns the sorted times of the successful acquires that keyOf selects, by key.
func grantTimes[K comparable](entries []entry, keyOf func(*entry) (K, bool)) map[K][]int64 {
	byKey := map[K][]int64{}
	for i := range entries {
		if key, selected := keyOf(&entries[i]); selected && entries[i].Acquired() {
			byKey[key] = append(byKey[key], entries[i].at)
		}
	}
	for _, times := range byKey {
		slices.Sort(times)
	}
	return byKey
}

// hasEcho reports whether one of the sorted times is within echoWindow of at.
func hasEcho(times []int64, at int64) bool {
	n, _ := slices.BinarySearch(times, at-EchoWindow)
	return n < len(times) && times[n] <= at+EchoWindow
}
