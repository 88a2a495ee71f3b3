package logbook

import (
	"fmt"
	"slices"

	"locksim/internal/escape"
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
	// unreadable is the first lock message that could not be read.
	unreadable error
	// unknown counts the other messages that sound like grants.
	unknown anomalySet
}

func (v view) message() string {
	if message := v.get(messageField); message != "" {
		return message
	}
	return v.ConsoleMessage()
}

// addMessage adds v if its message is an event name, and reports whether it is one. An error in a
// message that the user did not define is left to resolveMessages.
func (r *reader) addMessage(v view, message string) (bool, error) {
	const longestName = 40
	_, defined := r.schema.definition(message)
	if !defined && (message == "" || len(message) > longestName) {
		return false, nil
	}
	event, namesLock := r.schema.parseEvent(message)
	hasLock := v.get(lockField) != ""
	if event.verb == 0 || !defined && (event.outcome == 0 && v.outcome(event) == 0 || !namesLock && !hasLock) {
		return defined, nil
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
	if hasLock && event.verb == acquire && event.outcome == succeeded {
		r.log.anomalies.add(unknownEvent, func() string {
			return escape.Line(fmt.Sprintf("%s was skipped: %v.", r.position(r.source, v.Line), err))
		})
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
	if !slices.ContainsFunc(r.entries, func(e entry) bool { return e.provenance != fromRecord }) {
		return nil
	}
	r.describe("events from messages")
	unknown := r.messages.unknown[unknownEvent]
	for range unknown.Count {
		r.log.anomalies.add(unknownEvent, func() string { return unknown.Example })
	}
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
	recorded := grantTimes(r.entries, func(e *entry) (nameID, bool) { return e.process, e.provenance == fromRecord })
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool {
		// A message without a process may repeat anybody's record, or come from another service.
		times := recorded[e.process]
		anonymous := e.provenance == fromAnonymousMessage && r.messages.recordsNameProcesses && len(recorded) > 0
		if e.provenance == fromRecord || e.provenance == fromDefinedMessage || times == nil && !anonymous {
			return false
		}
		if e.acquired() {
			r.requireEcho(&e, times)
		}
		r.log.Skipped++
		return true
	})
}
