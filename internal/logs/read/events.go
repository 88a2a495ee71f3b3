package read

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"locksim/internal/logs/oplog"
)

// event is what a name such as "lock_acquired" says. Its outcome is zero if the name gives none.
type event struct {
	verb    oplog.Verb
	outcome oplog.Outcome
	// final means that the hold is over whatever error comes with the event.
	final bool
}

func (e event) withoutOutcome() event { return event{verb: e.verb} }

// The events that have names of their own.
var (
	acquiring  = event{verb: oplog.Acquire, outcome: oplog.Invoked}
	acquired   = event{verb: oplog.Acquire, outcome: oplog.Succeeded}
	refused    = event{verb: oplog.Acquire, outcome: oplog.Failed}
	renewing   = event{verb: oplog.Extend, outcome: oplog.Invoked}
	renewed    = event{verb: oplog.Extend, outcome: oplog.Succeeded}
	notRenewed = event{verb: oplog.Extend, outcome: oplog.Failed}
	lost       = event{verb: oplog.Extend, outcome: oplog.Failed, final: true}
	releasing  = event{verb: oplog.Release, outcome: oplog.Invoked}
	released   = event{verb: oplog.Release, outcome: oplog.Succeeded}
	gaveUp     = event{verb: oplog.Release, outcome: oplog.Indeterminate}
	writing    = event{verb: oplog.Write, outcome: oplog.Invoked}
	wrote      = event{verb: oplog.Write, outcome: oplog.Succeeded}
)

// events holds event names without separators and without the word "lock".
var events = func() map[string]event {
	names := map[string]event{
		"acquiring": acquiring, "acquired": acquired, "obtained": acquired,
		"granted": acquired, "notacquired": refused, "busy": refused, "denied": refused,
		"extending": renewing, "renewing": renewing, "extended": renewed,
		"renewed": renewed, "refreshed": renewed, "lost": lost,
		"releasing": releasing, "released": released,
		"writing": writing, "wrote": wrote, "written": wrote,
	}
	operations := map[string]oplog.Verb{
		"try": oplog.Acquire, "tryacquire": oplog.Acquire, "acquisition": oplog.Acquire, "obtain": oplog.Acquire, "renewal": oplog.Extend,
	}
	maps.Copy(operations, verbs)
	for name, verb := range operations {
		succeeded, failed := event{verb: verb, outcome: oplog.Succeeded}, event{verb: verb, outcome: oplog.Failed}
		names[name] = event{verb: verb}
		names[name+"succeeded"], names["failedto"+name] = succeeded, failed
		names["couldnot"+name], names["unableto"+name] = failed, failed
		for suffix, outcome := range outcomes {
			names[name+suffix] = event{verb: verb, outcome: outcome}
		}
	}
	return names
}()

// synonyms are whole event names that also occur in logs about other things, such as locked accounts.
var synonyms = map[string]event{
	"gotlock": acquired, "locked": acquired, "unlocked": released,
	"leaseacquired": acquired, "leaserenewed": renewed,
	"leaselost": lost, "leasereleased": released,
	"becameleader": acquired, "startedleading": acquired, "leadershipacquired": acquired,
	// A leader gives up by its own deadline, so these say nothing about the lease.
	"lostleadership": gaveUp, "leadershiplost": gaveUp,
	"stoppedleading": gaveUp, "steppeddown": gaveUp, "resigned": released,
}

// waitEvents say that an acquire is under way. A process that polls may log one many times.
var waitEvents = []string{
	"waitingforlock", "waitingonlock", "lockwaiting", "waitingtoacquirelock", "tryingtoacquirelock", "attemptingtoacquirelock",
	"requestinglock", "lockrequested",
}

// eventKey makes lock_acquired, LockAcquired and lock.acquired equal.
func eventKey(name string) string {
	key := make([]byte, 0, 64)
	for i := range len(name) { // Every message comes here, so ASCII has a path of its own.
		switch c := name[i]; {
		case c >= utf8.RuneSelf || c < ' ':
			return strings.ReplaceAll(normalizeKey(name), ".", "")
		case 'A' <= c && c <= 'Z':
			key = append(key, c+'a'-'A')
		case c != ' ' && c != '_' && c != '-' && c != '@' && c != '.':
			key = append(key, c)
		}
	}
	return string(key)
}

// parseEvent reads an operation or an event name, and reports whether the name alone shows that it
// is about a lock.
func (s *schema) parseEvent(text string) (e event, namesLock bool) {
	if last := &s.lastEvent; text != last.text { // Several steps ask about each record.
		last.text = text
		last.event, last.namesLock = s.lookUpEvent(text)
	}
	return s.lastEvent.event, s.lastEvent.namesLock
}

type parsedEvent struct {
	text      string
	event     event
	namesLock bool
}

func (s *schema) lookUpEvent(text string) (e event, namesLock bool) {
	if defined, ok := s.definition(text); ok {
		return defined, true
	}
	const longestVerb = 12 // This leaves room for quotes and padding.
	if len(text) <= longestVerb {
		if verb := keyword(verbs, text); verb != 0 || text == "" {
			return event{verb: verb}, false
		}
	}
	key := eventKey(text)
	if synonym, ok := synonyms[key]; ok {
		return synonym, false
	}
	if slices.Contains(waitEvents, key) {
		return acquiring, false
	}
	before, after, namesLock := strings.Cut(key, "lock")
	if namesLock {
		before, _ = cutMode(before) // "write_lock" is a kind of lock, not a write.
	}
	return events[before+after], namesLock
}

// event is parseEvent for a name in v. An attempt is an acquire if a field says how it went.
func (v view) event(name string) (e event, namesLock bool) {
	e, namesLock = v.schema.parseEvent(name)
	if e.verb == 0 && namesLock && strings.Contains(strings.ToLower(name), "attempt") && keyword(booleans, v.Get("acquired")) != 0 {
		e.verb = oplog.Acquire
	}
	return e, namesLock
}

// cutMode splits the mode from the part of an event name that precedes "lock".
func cutMode(text string) (string, oplog.Mode) {
	for _, word := range [...]string{"read", "write", "shared", "exclusive"} {
		if rest, found := strings.CutSuffix(text, word); found {
			return rest, modes[word]
		}
	}
	if text == "r" || text == "w" {
		return "", modes[text]
	}
	return text, 0
}

// modeInName returns the mode in a name such as "read_lock_acquired", or zero.
func modeInName(name string) oplog.Mode {
	before, _, namesLock := strings.Cut(eventKey(name), "lock")
	if _, mode := cutMode(before); namesLock && !strings.HasSuffix(before, "thread") {
		return mode
	}
	return 0
}

// definition returns the meaning that the user gave to an event name. It is zero for an ignored event.
func (s *schema) definition(name string) (e event, defined bool) {
	if len(s.events) > 0 {
		e, defined = s.events[eventKey(name)]
	}
	return e, defined
}

func (s *schema) ignores(name string) bool {
	meaning, defined := s.definition(name)
	return defined && meaning.verb == 0 && s.use(name)
}

// use notes that a record has a name, and reports whether the user has defined it.
func (s *schema) use(name string) bool {
	_, defined := s.definition(name)
	if defined && len(s.unusedEvents) > 0 {
		delete(s.unusedEvents, eventKey(name))
	}
	return defined
}

// describeUnusedEvents names the definitions that no record has used, or returns "".
func (s *schema) describeUnusedEvents() string {
	if len(s.unusedEvents) == 0 {
		return ""
	}
	var flags []string
	for _, name := range slices.Sorted(maps.Values(s.unusedEvents)) {
		flags = append(flags, fmt.Sprintf("--event %.80q", name))
	}
	return "No line matches " + strings.Join(flags, " or ") + "."
}

// parseEventNames checks Options.Events.
func parseEventNames(meanings map[string]string) (map[string]event, error) {
	defined := map[string]event{}
	for _, name := range slices.Sorted(maps.Keys(meanings)) {
		meaning, _ := new(schema).parseEvent(meanings[name])
		if eventKey(name) == "" || meaning.verb == 0 && meanings[name] != "" {
			return nil, fmt.Errorf("--event %s=%s: want NAME=MEANING, with a meaning such as acquiring, acquired, busy, renewed, lost, "+
				"releasing, released or wrote, or nothing after the = to ignore the event", name, meanings[name])
		}
		defined[eventKey(name)] = meaning
	}
	return defined, nil
}
