package read

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/marker"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

var (
	verbs = map[string]oplog.Verb{
		"acquire": oplog.Acquire, "extend": oplog.Extend, "renew": oplog.Extend, "refresh": oplog.Extend, "release": oplog.Release,
		"read": oplog.Read, "write": oplog.Write, "exit": oplog.Exit,
	}
	outcomes = map[string]oplog.Outcome{
		"invoke": oplog.Invoked, "start": oplog.Invoked, "begin": oplog.Invoked,
		"ok": oplog.Succeeded, "success": oplog.Succeeded,
		"fail": oplog.Failed, "failed": oplog.Failed, "failure": oplog.Failed,
		"info": oplog.Indeterminate, "unknown": oplog.Indeterminate, "timeout": oplog.Indeterminate,
	}
	modes = map[string]oplog.Mode{
		"read": oplog.Shared, "reader": oplog.Shared, "shared": oplog.Shared, "share": oplog.Shared, "r": oplog.Shared, "s": oplog.Shared,
		"write": oplog.Exclusive, "writer": oplog.Exclusive, "exclusive": oplog.Exclusive, "w": oplog.Exclusive, "x": oplog.Exclusive,
	}
)

// keyword looks up a word, ignoring case, padding, single quotes and EDN's colon.
func keyword[T any](words map[string]T, text string) T {
	value, ok := words[text]
	if !ok && text != "" {
		value = words[strings.ToLower(strings.Trim(text, ":' \t\u00a0"))]
	}
	return value
}

// parseRecord adds the entries that a record contains. An unrelated record adds none.
func (r *reader) parseRecord(record *logfile.Record) error {
	v := r.schema.view(record).withLiterals().withCaptures()
	isLockRecord := record.Err == nil && v.isLockRecord()
	if !isLockRecord {
		if isEnvelope, err := r.parseLists(v); isEnvelope {
			return err
		}
	}
	matched, pattern := v.matchPattern()
	switch {
	case r.schema.ignores(v.get(verbField)), r.schema.ignores(pattern), r.schema.ignores(v.get(messageField)):
		return nil
	case isLockRecord && !v.isNamedByMessage():
		return r.addStructured(v)
	case record.Err == nil && (r.usesEvents || r.hostOnlyError != nil) && v.isAccess():
		return r.addStructured(v) // Such a log has no type or process field to mark its records.
	case v.hasMarkerInText():
		return r.addMarker(matched, record.Text)
	case record.Err != nil:
		return v.damage()
	}
	if found, err := r.parseMessages(v); found {
		return err
	}
	message := cmp.Or(pattern, v.message())
	if isEvent, err := r.addMessage(matched, message); isEvent {
		return err
	}
	r.fixed.offer(v, r.source)
	r.noteUnknownEvent(v, message)
	return v.damage()
}

// isLockRecord reports whether v was meant as a lock record, even if it is incomplete.
func (v view) isLockRecord() bool {
	f, explicit := v.lookup(verbField)
	event, namesLock := v.event(f.Value)
	if event.verb != 0 && (explicit || namesLock) {
		return true
	}
	kind, explicitType := v.lookup(typeField)
	outcome, process := v.outcome(event.withoutOutcome()), v.get(processField)
	switch {
	case strings.TrimPrefix(process, ":") == oplog.Nemesis:
		return true
	case explicit:
		return outcome != 0 || v.get(lockField) != ""
	case event.verb != 0:
		return v.get(lockField) != "" || outcome != 0 && (explicitType || process != "" || v.get(workerField) != "")
	default:
		// "info" is also a log level.
		jepsenType := kind.Value == "invoke" || kind.Value == "ok" || kind.Value == "fail"
		return explicitType && outcome != 0 && (v.get(lockField) != "" || jepsenType && process != "") && !marker.Mentioned(v.Text)
	}
}

// isNamedByMessage reports whether the message of v says what happened, and no field does. One may
// name the operation of a job, as in msg="lock acquired" action=write.
func (v view) isNamedByMessage() bool {
	f, explicit := v.lookup(verbField)
	if explicit || f.Value != "" && len(v.candidates[typeField]) > 0 {
		return false
	}
	if operation, _ := v.schema.parseEvent(f.Value); operation.verb != 0 && v.outcome(operation) != 0 {
		return false
	}
	message, namesLock := v.schema.parseEvent(v.schema.eventNameIn(v.message()))
	return message.outcome != 0 && namesLock
}

// isAccess reports whether v is a read or a write of a named resource.
func (v view) isAccess() bool {
	event, _ := v.schema.parseEvent(v.get(verbField))
	return (event.verb == oplog.Read || event.verb == oplog.Write) && v.get(resourceField) != "" && v.outcome(event) != 0
}

// addStructured adds a record with type and f fields.
func (r *reader) addStructured(v view) error {
	r.messages.recordsNameProcesses = r.messages.recordsNameProcesses || len(v.candidates[processField]) > 0
	return r.addEvent(v, v.get(verbField), fromRecord)
}

// addEvent adds a record whose operation or event name is f.
func (r *reader) addEvent(v view, f string, source provenance) error {
	e, err := r.newEntry(v, v.Text)
	if err != nil {
		return err
	}
	if source == fromDefinedMessage {
		stamp := r.times.PreferOwn(logtime.Stamp{At: e.at, Kind: e.kind}, v.get(messageField))
		e.at, e.kind = stamp.At, stamp.Kind
	}
	process := r.processOf(v, false)
	if process == "" && len(r.sources) > 1 {
		return errors.New("the record has no process: " +
			"pass --field process=NAME, or --field process= with no name if each file is a process")
	}
	if process == "" && r.log.FromLibrary && r.schema.mapped[processField] == "" {
		process = r.fileAsProcess(v)
	}
	if process == "" {
		return v.noProcessError("the record has no process")
	}
	e.Process, e.provenance = r.names.intern(process), source
	kind := v.get(typeField)
	if strings.TrimPrefix(process, ":") == oplog.Nemesis {
		e.Verb, e.Resource = oplog.InjectFault, r.names.intern(cmp.Or(f, kind))
		r.add(v, e)
		return nil
	}
	event, namesLock := v.event(f)
	e.Verb, e.Outcome = event.verb, v.outcome(event)
	result := v.outcomeField(event).Value
	if stated, _ := r.schema.parseEvent(result); e.Outcome == oplog.Indeterminate && (event == lost || stated == lost) {
		e.Verb = gaveUp.verb // The hold is over, but the service may not have said so.
	}
	r.schema.definesSomeRecord = r.schema.use(f) || r.schema.definesSomeRecord
	r.schema.use(result)
	r.usesEvents = r.usesEvents || namesLock || event.outcome != 0
	switch {
	case e.Outcome == 0 && kind == "":
		return errors.New("the record has no type: " +
			"name the field that holds invoke, ok, fail or info with --field type=NAME, or define the event, as in --event NAME=acquired")
	case e.Outcome == 0 && event.outcome != 0:
		return fmt.Errorf("type %.100q: want invoke, ok, fail or info; if the field is not about the lock, ignore it with --field type=",
			kind)
	case e.Outcome == 0:
		return fmt.Errorf("type %.100q: want invoke, ok, fail or info, or say what it means with --event, as in --event NAME=busy", kind)
	case f == "":
		return errors.New("the record has no f: name the field that holds the operation with --field f=NAME")
	case e.Verb == 0:
		return fmt.Errorf("f %.100q: "+
			"want acquire, extend, release, read, write or exit, or say what it means with --event, as in --event NAME=acquire", f)
	}
	if err := r.checkLockName(v); err != nil {
		return err
	}
	e.Lock, e.Resource, e.Owner = r.names.intern(v.get(lockField)), r.names.intern(v.get(resourceField)), r.names.intern(v.get(ownerField))
	if err := r.parseGrantFields(v, &e.Details); err != nil {
		return err
	}
	r.markIfVague(v, &e, namesLock)
	r.checkOutcome(v, event, &e)
	r.markIfTentative(v, f, event, &e)
	if namesLock && e.Mode == 0 {
		e.Mode = modeInName(f)
	}
	r.add(v, e)
	isUsed := func(key string) bool {
		return slices.Contains(jepsenKeys, key) || key == "acquired" || r.identifies(v, key) || source != fromRecord && v.Get(key) == f
	}
	r.reportFields(v, isUsed, timeField, processField, typeField, verbField,
		lockField, resourceField, termField, tokenField, ownerField, modeField, permitsField)
	return nil
}

func (r *reader) parseGrantFields(v view, d *oplog.Details) (err error) {
	if d.TTL, err = r.ttlOf(v); err != nil {
		return err
	}
	if text := v.get(tokenField); text != "" && (isDigits(text) || !v.isGuessed(tokenField)) {
		if d.Token, err = parseWhole(text, 64); err != nil {
			return fmt.Errorf("token %.100q: want a whole number, the fencing token; ignore another kind of token with --field token=",
				text)
		}
		if d.Token < 0 {
			return fmt.Errorf("token %d: want 1 or more", d.Token)
		}
		d.ZeroToken = d.Token == 0
	}
	if text := v.get(permitsField); text != "" {
		permits, err := parseWhole(text, 32)
		if err != nil || permits < 0 {
			return fmt.Errorf("permits %.100q: want a whole number, the capacity of the semaphore", text)
		}
		d.Permits = int32(permits)
	}
	if text := v.get(modeField); text != "" {
		if d.Mode = keyword(modes, strings.TrimSuffix(eventKey(text), "lock")); d.Mode == 0 {
			r.warn("mode %.40q is neither read nor shared, so it is taken as exclusive.", text)
		}
	}
	return nil
}

// parseWhole also accepts 7.0, as data frames export a column of integers with gaps.
func parseWhole(text string, bits int) (int64, error) {
	return strconv.ParseInt(strings.TrimSuffix(text, ".0"), 10, bits)
}

// newEntry starts an entry with its position and time. text is searched if no field has the time.
func (r *reader) newEntry(v view, text string) (entry, error) {
	stamp, err := r.timeOf(v, text)
	return entry{at: stamp.At, kind: stamp.Kind, source: int32(r.source), line: int32(v.Line)}, err
}

func (r *reader) add(v view, e entry) {
	if len(r.entries) == cap(r.entries) {
		r.entries = slices.Grow(r.entries, len(r.entries)) // Doubling copies less than append does.
	}
	r.entries, r.log.hasText = append(r.entries, e), r.log.hasText || v.hasText()
	switch {
	case v.Wrapper != nil:
		r.describe(string(v.Format + " inside " + v.Wrapper.Format))
	case v.Prefix != "" && v.Format == logfile.JSON:
		r.describe("JSON after a prefix")
	default:
		r.describe(string(v.Format))
	}
	if e.Mode == oplog.Shared {
		r.describe("with read locks")
	}
}

// inherited returns the value of a role in v, or else in the records that wrap it.
func (r *reader) inherited(v view, role role) string {
	value := v.get(role)
	if value == "" && v.Wrapper != nil {
		return r.inherited(r.schema.view(v.Wrapper), role)
	}
	return value
}
