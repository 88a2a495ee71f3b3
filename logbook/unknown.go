package logbook

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	// grantWord and lockTopic match the names of events that may be grants, unless notAGrant does.
	grantWord = regexp.MustCompile(`(?i)acquir|grant|obtain|take|took|got|(^|[^nb])locked|st(ole|eal)|claim|grab|seiz|won|elect|promot`)
	lockTopic = regexp.MustCompile(`(?i)(^|[^bc])lock|(^|[^ep])lease|lead(er|ing)|mutex|master|primary|owner|critical|hold`)
	notAGrant = regexp.MustCompile(`(?i)wait|retry|retrie|backoff|poll|conten[dt]|conflict|busy|skip|fail|error|timeout|expir|` +
		`request|attempt|queue|stat(s|us)|metric|config|connect|standby|follower|unlock|releas|acquiring|(\b|_)not(\b|_)`)
	// successWord overrules notAGrant, as in "lock_acquired_after_retry".
	successWord = regexp.MustCompile(`(?i)acquired|granted|obtained|succe|ok$`)
)

// unknownEvents collects the skipped records that seem to be about a lock.
type unknownEvents struct {
	// names are the event names, for display.
	names []string
	// suspicions caches classify for the first maxCachedNames names.
	suspicions map[string]suspicion
	// strangers holds the first record of each process that may do something with a lock. It matters
	// only if no record of that process is recognized.
	strangers []stranger
	seen      map[nameID]bool
}

const maxCachedNames = 1024

type stranger struct {
	process nameID
	example string
}

// suspicion is how much an event name sounds like a grant.
type suspicion uint8

const (
	harmless suspicion = iota
	unclear
	likelyGrant
)

func (u *unknownEvents) classify(name string) suspicion {
	s, known := u.suspicions[name]
	switch {
	case known:
		return s
	case notAGrant.MatchString(name) && !successWord.MatchString(name):
	case grantWord.MatchString(name) || lockTopic.MatchString(name):
		s = likelyGrant
	default:
		s = unclear
	}
	if len(u.suspicions) < maxCachedNames {
		u.suspicions[strings.Clone(name)] = s
	}
	return s
}

// noteUnknownEvent examines a record that was skipped.
func (r *reader) noteUnknownEvent(v view) {
	name, hasLock := v.get(verbField), v.get(lockField) != ""
	describe := func() string { return fmt.Sprintf("%s: %.60q was skipped.", r.position(v), name) }
	if name == "" {
		// A message usually repeats a lock record, but it may be all that its process logs.
		if name = v.get(messageField); hasLock && r.isNewStranger(v) && r.unknown.classify(name) == likelyGrant {
			r.addStranger(v, describe())
		}
		return
	}
	event, _ := r.schema.parseEvent(name)
	if !hasLock && !mentionsLock(name) && (event.verb != acquire || v.get(processField) == "") {
		return
	}
	addOnce(&r.unknown.names, strings.Clone(name))
	switch s := r.unknown.classify(name); {
	case s == likelyGrant:
		r.log.anomalies.add(unknownEvent, describe)
	case s == unclear && r.isNewStranger(v):
		r.addStranger(v, describe())
	}
}

// mentionsLock reports whether an event name has the word "lock", unlike "block" and "account_locked".
func mentionsLock(name string) bool {
	before, after, found := strings.Cut(strings.ToLower(name), "lock")
	return found && (before == "" || !strings.ContainsAny(before[len(before)-1:], "bcd") && !strings.HasPrefix(after, "ed") && !strings.HasPrefix(after, "out"))
}

func (r *reader) isNewStranger(v view) bool {
	process := r.names.intern(v.get(processField))
	return process != 0 && !r.unknown.seen[process]
}

func (r *reader) addStranger(v view, example string) {
	process := r.names.intern(v.get(processField))
	r.unknown.seen[process], r.unknown.strangers = true, append(r.unknown.strangers, stranger{process, example})
}

// reportUnknownEvents lists the skipped events, and the processes that logged nothing else. It needs
// the names of the processes as the log spells them.
func (r *reader) reportUnknownEvents() {
	u := &r.unknown
	if len(u.names) > 0 {
		r.warn("These events are not recognized and were skipped: %.200s.", strings.Join(u.names, ", "))
	}
	for i := 0; i < len(r.entries) && len(u.seen) > 0; i++ {
		delete(u.seen, r.entries[i].process)
	}
	for _, s := range slices.DeleteFunc(u.strangers, func(s stranger) bool { return !u.seen[s.process] }) {
		r.log.anomalies.add(unknownEvent, func() string { return s.example + " No record of its process was recognized." })
	}
}
