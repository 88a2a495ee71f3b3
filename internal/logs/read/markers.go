package read

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"locksim/internal/base/marker"
	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/oplog"
)

// hasMarkerInText reports whether the line itself, rather than one of its fields, is a marker.
func (v view) hasMarkerInText() bool {
	text := v.Prefix
	if v.isLine() {
		text = v.Text
	}
	head, verb, _ := marker.Cut(text)
	return verb != "" && strings.Count(head, `"`)%2 == 0
}

// networkError matches the errors after which an operation may have taken effect all the same.
var networkError = regexp.MustCompile(`(?i)time[d ]*out|deadline|cancel|connection|broken pipe|\bEOF\b|` +
	`ECONN|EPIPE|ENOTFOUND|EAI_AGAIN|unreach|no route|no such host|socket`)

// addMarker adds a "lock: acquired NAME" line. message is the text or field of v that holds it.
func (r *reader) addMarker(v view, message string) error {
	fields := marker.Fields{}
	for _, f := range v.Fields {
		fields[f.Key] = f.Value
	}
	if lock := v.get(lockField); lock != "" {
		fields["lock"] = lock
	}
	m, ok := marker.ParseMessage(message, fields)
	if !ok {
		return errors.New(`the marker names no lock: want "lock: acquired NAME", or name the field with --field lock=NAME; ` +
			`skip an unrelated line with --event 'ITS TEXT*='`)
	}
	head, _, _ := marker.Cut(v.Text)
	e, err := r.newEntry(v, head)
	if err != nil {
		return err
	}
	process := r.processOf(v, true)
	if process == "" {
		return errors.New("the record lacks the field that --field process names")
	}
	if m.ID != "" {
		r.withoutID[r.names.intern(process+"/"+m.ID)] = r.names.intern(process)
		process += "/" + m.ID
	}
	ttl, err := r.ttlOf(v)
	if err != nil {
		return err
	}
	switch {
	case m.MayBeRemark && r.MarkerRemarks:
		m.Err = ""
	case m.MayBeRemark && m.Verb == marker.Acquired:
		r.log.Anomalies.Add(anomaly.MarkerText, func() string {
			return fmt.Sprintf("%s: the text %.60q after the lock name was read as an error.", r.position(r.source, v.Line), m.Err)
		})
	}
	if e.Details = markerDetails(m); e.Acquired() && v.outcome(acquired) == oplog.Failed {
		e.Outcome = oplog.Failed // A field such as result=busy says so.
		r.checkOutcome(v, acquired, &e)
	}
	e.Process, e.Lock, e.TTL = r.names.intern(process), r.names.intern(m.Lock), cmp.Or(ttl, m.TTL)
	e.Token = r.markerToken(v, fields)
	r.add(v, e)
	r.describe(`"lock:" markers`)
	r.reportFields(v, marker.UsesField,
		timeField, processField, lockField, termField, tokenField, messageField, hostField, pidField, workerField)
	return nil
}

// markerToken returns the fencing token in a field of v or in the text of its marker, or 0. A token
// that is no number is the random value of the lock.
func (r *reader) markerToken(v view, fields marker.Fields) int64 {
	text := v.get(tokenField)
	if text == "" && r.schema.keys[tokenField] != nil {
		text = cmp.Or(fields[r.schema.mapped[tokenField]], fields["token"], fields["fencing_token"])
	}
	if token, err := parseWhole(text, 64); err == nil && token > 0 {
		return token
	}
	return 0
}

// dropLineIDs ignores the ids of markers if no two have the same. They then number the lines of an
// export, whereas a thread has one id for its acquire and its release.
func (r *reader) dropLineIDs() {
	seen, releases := map[oplog.NameID]bool{}, false
	for i := 0; i < len(r.entries) && len(r.withoutID) > 0; i++ {
		if e := &r.entries[i]; r.withoutID[e.Process] != 0 {
			if seen[e.Process] {
				return
			}
			seen[e.Process], releases = true, releases || e.Verb == oplog.Release
		}
	}
	if !releases {
		return
	}
	r.log.InferredProcesses = true
	addOnce(&r.log.Unused, "id")
	for i := range r.entries {
		e := &r.entries[i]
		e.Process = cmp.Or(r.withoutID[e.Process], e.Process)
	}
}

func markerDetails(m marker.Marker) oplog.Details {
	d := oplog.Details{Verb: oplog.Acquire, Permits: int32(m.Permits)}
	if m.Verb == marker.Release || m.Verb == marker.Released {
		d.Verb = oplog.Release
	}
	if m.Shared {
		d.Mode = oplog.Shared
	}
	switch {
	case m.Verb == marker.Acquire || m.Verb == marker.Release:
		d.Outcome = oplog.Invoked
	case m.Err == "":
		d.Outcome = oplog.Succeeded
	case networkError.MatchString(m.Err):
		d.Outcome = oplog.Indeterminate
	default:
		d.Outcome = oplog.Failed
	}
	return d
}
