package logbook

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// event is what a name such as "lock_acquired" says. Its outcome is zero if the name gives none.
type event struct {
	verb    verb
	outcome outcome
}

// events holds event names without separators and without the word "lock".
var events = func() map[string]event {
	names := map[string]event{
		"acquiring": {acquire, invoked}, "acquired": {acquire, succeeded}, "obtained": {acquire, succeeded},
		"granted": {acquire, succeeded}, "notacquired": {acquire, failed}, "busy": {acquire, failed}, "denied": {acquire, failed},
		"extending": {extend, invoked}, "renewing": {extend, invoked}, "extended": {extend, succeeded},
		"renewed": {extend, succeeded}, "refreshed": {extend, succeeded}, "lost": {extend, failed},
		"releasing": {release, invoked}, "released": {release, succeeded},
		"writing": {write, invoked}, "wrote": {write, succeeded}, "written": {write, succeeded},
	}
	operations := map[string]verb{"try": acquire, "tryacquire": acquire, "acquisition": acquire, "obtain": acquire, "renewal": extend}
	maps.Copy(operations, verbs)
	for name, verb := range operations {
		names[name] = event{verb: verb}
		names[name+"succeeded"], names["failedto"+name] = event{verb, succeeded}, event{verb, failed}
		for suffix, outcome := range outcomes {
			names[name+suffix] = event{verb, outcome}
		}
	}
	return names
}()

// synonyms are whole event names that also occur in logs about other things, such as locked accounts.
var synonyms = map[string]event{
	"locked": {acquire, succeeded}, "unlocked": {release, succeeded},
	"leaseacquired": {acquire, succeeded}, "leaserenewed": {extend, succeeded},
	"leaselost": {extend, failed}, "leasereleased": {release, succeeded},
	"becameleader": {acquire, succeeded}, "startedleading": {acquire, succeeded}, "leadershipacquired": {acquire, succeeded},
	"lostleadership": {extend, failed}, "leadershiplost": {extend, failed},
	"stoppedleading": {release, indeterminate}, "steppeddown": {release, indeterminate}, "resigned": {release, succeeded},
}

// eventKey makes lock_acquired, LockAcquired and lock.acquired equal.
func eventKey(name string) string { return strings.ReplaceAll(normalizeKey(name), ".", "") }

// parseEvent reads an operation or an event name, and reports whether the name alone shows that it
// is about a lock.
func (s *schema) parseEvent(text string) (e event, namesLock bool) {
	if defined, ok := s.definition(text); ok {
		return defined, true
	}
	if verb := keyword(verbs, text); verb != 0 || text == "" {
		return event{verb: verb}, false
	}
	key := eventKey(text)
	if synonym, ok := synonyms[key]; ok {
		return synonym, false
	}
	before, after, namesLock := strings.Cut(key, "lock")
	if before == "read" || before == "write" {
		return event{}, true // "write_lock" is a kind of lock, not a write.
	}
	return events[before+after], namesLock
}

// definition returns the meaning that the user gave to an event name. It is zero for an ignored event.
func (s *schema) definition(name string) (e event, defined bool) {
	if len(s.events) > 0 {
		e, defined = s.events[eventKey(name)]
	}
	return e, defined
}

// parseEventNames checks Options.Events.
func parseEventNames(meanings map[string]string) (map[string]event, error) {
	defined := map[string]event{}
	for _, name := range slices.Sorted(maps.Keys(meanings)) {
		meaning, _ := new(schema).parseEvent(meanings[name])
		if eventKey(name) == "" || meaning.verb == 0 && meanings[name] != "" {
			return nil, fmt.Errorf("--event %s=%s: want NAME=MEANING, with a meaning such as acquiring, acquired, busy, renewed, lost, releasing, released or wrote, or nothing after the = to ignore the event", name, meanings[name])
		}
		defined[eventKey(name)] = meaning
	}
	return defined, nil
}

var (
	booleans = map[string]outcome{"true": succeeded, "false": failed}
	// negativeKey matches the fields in which true does not mean success.
	negativeKey = regexp.MustCompile(`(?i)fail|err`)
)

// outcome returns the outcome of a record whose event name implies the given one, or zero if it is
// unreadable. A boolean or an event name cannot say "unknown", so the error's text decides that.
func (v view) outcome(implied outcome) outcome {
	field, _ := v.lookup(typeField)
	if stated := keyword(outcomes, field.Value); stated != 0 {
		return stated
	}
	if field.Value != "" {
		if implied = cmp.Or(keyword(booleans, field.Value), v.namedOutcome(field.Value)); implied == 0 || negativeKey.MatchString(field.Key) {
			return 0
		}
	}
	if implied == failed && networkError.MatchString(cmp.Or(v.Get("error"), v.Get("err"))) {
		return indeterminate
	}
	return implied
}

// namedOutcome reads an event name in place of an outcome, as in op=acquire result=busy.
func (v view) namedOutcome(name string) outcome {
	result, _ := v.schema.parseEvent(name)
	_, defined := v.schema.definition(name)
	_, ambiguous := synonyms[eventKey(name)] // "locked" may mean "by somebody else".
	if operation, _ := v.schema.parseEvent(v.get(verbField)); result.verb != operation.verb || ambiguous && !defined {
		return 0
	}
	return result.outcome
}

// withMessageAsEvent returns v with its message in the role of f, if the user has defined that
// message as an event.
func (v view) withMessageAsEvent() (view, bool) {
	if meaning, _ := v.schema.definition(v.get(messageField)); meaning.verb == 0 {
		return v, false
	}
	if v.byMessage == nil {
		renamed := *v.layout
		renamed.candidates[verbField] = v.candidates[messageField]
		v.byMessage = &renamed
	}
	v.layout = v.byMessage
	return v, true
}
