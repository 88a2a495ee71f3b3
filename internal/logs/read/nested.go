package read

import (
	"slices"
	"strings"

	"locksim/internal/base/marker"
	"locksim/internal/logs/logfile"
)

// Collectors and log services wrap what a program wrote in records of their own.

// maxWrappers is how many layers of records within records are searched.
const maxWrappers = 6

// listKeys are the fields in which log services and exports return records. A list in any other field
// is searched only if it mentions a lock operation.
var listKeys = []string{"events", "logEvents", "hits", "entries", "records", "results", "logs", "items", "data", "history", "values"}

// parseLists adds the entries in the lists that v contains, and reports whether v is only their envelope.
func (r *reader) parseLists(v view) (isEnvelope bool, err error) {
	entries, skipped := len(r.entries), r.log.Skipped
	for _, f := range v.Fields {
		if !v.IsList(f.Value) || wrapperCount(v.Record) >= maxWrappers {
			continue
		}
		isKnown := slices.Contains(listKeys, f.Key[strings.LastIndexByte(f.Key, '.')+1:])
		if isKnown && strings.ContainsAny(f.Value[1:], "{[") || r.mayHoldRecords(f.Value) {
			if err := v.UnwrapList(f.Value, r.visit); err != nil {
				return true, err
			}
		}
	}
	if len(r.entries) == entries {
		r.log.Skipped = skipped // The lists belong to one line, as a stack trace does.
		return false, nil
	}
	message := v.message() // An object in its place may be what contains the lists.
	return (message == "" || message[0] == '{' || message[0] == '[') && !v.hasMarkerInText(), nil
}

// mayHoldRecords reports whether text has both some structure and the name of an operation.
func (r *reader) mayHoldRecords(text string) bool {
	return marker.Mentioned(text) ||
		strings.ContainsAny(text, "{=") && (len(r.Events) > 0 || operationStems.occurIn(strings.ToLower(text)))
}

// parseMessages adds the entries in the first field of v that has any: a message, or else any text
// that is a JSON object or a marker.
func (r *reader) parseMessages(v view) (found bool, err error) {
	before := len(r.entries)
	if message := v.get(messageField); message != "" {
		if collected, err := v.Collect(message, r.visit); collected {
			r.collected = true
			return true, err
		}
		before = len(r.entries) // The message may have cut another object short.
	}
	for _, i := range v.candidates[messageField] {
		if err := r.parseMessage(v, v.Fields[i].Value); err != nil || len(r.entries) > before {
			return true, err
		}
	}
	for i, f := range v.Fields {
		isObject := strings.HasPrefix(f.Value, `{"`) && !v.isGroup(i)
		isMarker := strings.HasPrefix(f.Value, "lock: ")
		if !isObject && !isMarker || slices.Contains(v.candidates[messageField], i) || !r.mayHoldRecords(f.Value) {
			continue
		}
		if err := r.parseMessage(v, f.Value); err != nil || len(r.entries) > before {
			return true, err
		}
	}
	return false, nil
}

func (r *reader) parseMessage(v view, message string) error {
	if head, verb, _ := marker.Cut(message); verb != "" && !strings.ContainsAny(head, "{0123456789") {
		return r.addMarker(v, message)
	}
	if (marker.Mentioned(message) || strings.ContainsAny(message, "{=") || isLoneField(message)) && wrapperCount(v.Record) < maxWrappers {
		return v.Unwrap(message, r.parseRecord)
	}
	return nil
}

// isGroup reports whether field i is an object whose own fields follow it.
func (v view) isGroup(i int) bool {
	return i+1 < len(v.Fields) && strings.HasPrefix(v.Fields[i+1].Key, v.Fields[i].Key+".")
}

func wrapperCount(record *logfile.Record) int {
	if record.Wrapper == nil {
		return 0
	}
	return 1 + wrapperCount(record.Wrapper)
}
