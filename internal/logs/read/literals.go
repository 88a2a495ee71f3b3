package read

import (
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/marker"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/logtime"
	"locksim/internal/logs/oplog"
)

// An object that is printed in a line may be the lock record, the details of a lock message, or a job
// that has a timestamp and a mode of its own. So it never overrides what the line itself says.

// maxLiterals is how many objects of one line are considered.
const maxLiterals = 8

var (
	identityRoles = []role{processField, hostField, pidField, workerField}
	// contextRoles are those that a logger's context, such as "[lock=a]", may fill.
	contextRoles = slices.Concat(identityRoles, []role{lockField, termField})
	// detailRoles are those that the object after a message may fill.
	detailRoles = slices.Concat(contextRoles, []role{typeField, resourceField, tokenField, ownerField, modeField, permitsField})
)

// withLiterals returns v with the fields of its printed objects that are about the lock.
func (v view) withLiterals() view {
	for _, literal := range v.Literals[:min(len(v.Literals), maxLiterals)] {
		if isMetric(literal) || strings.HasSuffix(literal.Type, "(") { // A traceback quotes the logging call.
			continue
		}
		object, rest := v.schema.view(&logfile.Record{Format: v.Format, Fields: literal.Fields}), strings.TrimSpace(literal.After)
		_, hasStandardName := object.lookup(verbField)
		switch {
		case literal.Type != "" && !mentionsLock(splitWords(literal.Type)) && !hasStandardName:
		case v.hasMarkerInText():
			if marker.Mentioned(rest) {
				v = v.adopt(object, identityRoles, false)
			}
		case v.get(verbField) == "" && object.isWholeRecord(literal.Type == "", v.hasLockMessage()):
			v = v.with(literal.Fields)
		case rest != "" || v.get(verbField) != "":
			v = v.adopt(object, contextRoles, false)
		case logtime.OccursIn(v.OutsideLiterals) || logtime.HasUnixPrefix(v.OutsideLiterals):
			v = v.adopt(object, detailRoles, true)
		default:
			v = v.adopt(object, append([]role{timeField}, detailRoles...), true)
		}
	}
	return v
}

// isMetric reports whether a literal holds the labels of a sample such as lock_total{op="release"} 12.
func isMetric(literal logfile.Literal) bool {
	return literal.Type != "" && sampleValue.MatchString(literal.After)
}

// sampleValue matches the value of a sample and its optional timestamp.
var sampleValue = regexp.MustCompile(`^ [-+]?\d[\d.e+-]*( \d+)?$`)

func (v view) hasLockMessage() bool {
	e, namesLock := v.schema.parseEvent(v.schema.eventNameIn(v.message()))
	return e.outcome != 0 && namesLock
}

// isWholeRecord reports whether an object says what happened, unlike a configuration with an action in
// it. Beside a lock message it must be about the lock. Elsewhere, one without a type may use any words.
func (v view) isWholeRecord(untyped, besideLockMessage bool) bool {
	f, explicit := v.lookup(verbField)
	switch e, _ := v.event(f.Value); {
	case e.verb == 0:
		return untyped && !besideLockMessage && f.Value+v.get(messageField) != ""
	case besideLockMessage && (e.verb == oplog.Read || e.verb == oplog.Write):
		return explicit
	default:
		return explicit || v.outcome(e) != 0
	}
}

// adopt returns v with the object's fields for the given roles, where v has none of its own. With
// others, it adds the fields that have no role too, such as an error.
func (v view) adopt(object view, roles []role, others bool) view {
	var fields []logfile.Field
	origin := object.Origin()
	for i, f := range object.Fields {
		index := slices.IndexFunc(object.candidates[:], func(indexes []int) bool { return slices.Contains(indexes, i) })
		if index < 0 && (others || f.Value == origin) || slices.Contains(roles, role(index)) && v.get(role(index)) == "" {
			fields = append(fields, f)
		}
	}
	if len(fields) == 0 {
		return v
	}
	return v.with(fields)
}
