package read

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/logfile"
	"locksim/internal/logs/oplog"
)

var (
	booleans = map[string]oplog.Outcome{"true": oplog.Succeeded, "false": oplog.Failed}
	// negativeKey matches the fields in which true does not mean success.
	negativeKey = regexp.MustCompile(`(?i)fail|err`)
	// serverUnavailable matches the errors of a renewal that do not mean that the lock is lost.
	serverUnavailable = regexp.MustCompile(`LOADING|READONLY|TRYAGAIN|CLUSTERDOWN|MASTERDOWN|` +
		`(?i:leader changed|no leader|unavailable|too many)`)
)

// outcome returns the outcome of a record with the given event, or zero if it is unreadable. A
// boolean or an event name cannot say "unknown", so the error's text decides that.
func (v view) outcome(e event) oplog.Outcome {
	field, result := v.outcomeField(e), e.outcome
	if e.verb == oplog.Acquire && result != oplog.Invoked {
		result = cmp.Or(keyword(booleans, v.Get("acquired")), result)
	}
	// The "ok" of an event such as lock_busy is about the request, not about the lock.
	if stated := keyword(outcomes, field.Value); stated != 0 && (stated != oplog.Succeeded || result != oplog.Failed) {
		return stated
	} else if stated == 0 && field.Value != "" {
		if result = cmp.Or(keyword(booleans, field.Value), v.namedOutcome(field.Value, e.verb)); negativeKey.MatchString(field.Key) {
			return 0
		}
	}
	if result != oplog.Failed {
		return result
	}
	if text := v.errorText(); networkError.MatchString(text) || e.verb == oplog.Extend && serverUnavailable.MatchString(text) {
		return oplog.Indeterminate
	}
	return oplog.Failed
}

// errorKeys are the fields in which loggers put an error, best first.
var errorKeys = []string{
	"error", "err", "error.message", "err.message", "exception", "exc_info", "reason", "cause", "stack_trace", "stack",
	"thrown", "throwable", "error_message", "errorMessage",
}

func (v view) errorText() string {
	for _, key := range errorKeys {
		if text := v.Get(key); !isNull(text) {
			return text
		}
	}
	return ""
}

// checkOutcome notices a grant that a field with a guessed role has turned into a refusal, as in
// msg="lock acquired" invoice=7 status=failed.
func (r *reader) checkOutcome(v view, named event, e *entry) {
	if named != acquired || e.Outcome == oplog.Succeeded || r.schema.mapped[typeField] != "" {
		return
	}
	if f := v.outcomeField(named); keyword(outcomes, f.Value) != 0 && f.Key != defaultKeys[typeField][0] {
		r.log.Anomalies.Add(anomaly.ConflictingOutcome, func() string {
			return fmt.Sprintf("%s reports a grant, but its field %.40q is %.40q.", r.position(r.source, v.Line), f.Key, f.Value)
		})
	}
}

// outcomeField returns the field that states the outcome. Some collectors put the log level in
// "status", so a level counts only if nothing else gives the outcome.
func (v view) outcomeField(e event) logfile.Field {
	var level logfile.Field
	for _, i := range v.candidates[typeField] {
		switch f := v.Fields[i]; {
		case isNull(f.Value):
		case v.explicit[i] && e.outcome == 0, !logfile.IsLevel(f.Value):
			return f
		case e.outcome == 0, e.outcome == oplog.Succeeded && strings.HasPrefix(strings.ToLower(f.Value), "err"):
			level = cmp.Or(level, f)
		}
	}
	return level
}

// namedOutcome reads an event name in place of an outcome, as in op=acquire result=busy.
func (v view) namedOutcome(name string, operation oplog.Verb) oplog.Outcome {
	result, _ := v.schema.parseEvent(name)
	_, defined := v.schema.definition(name)
	_, ambiguous := synonyms[eventKey(name)] // "locked" may mean "by somebody else".
	if result.verb != operation || ambiguous && !defined {
		return 0
	}
	return result.outcome
}
