package process

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/base/marker"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
)

// Phrases make a program's own log lines count as markers. Each is VERB=TEXT, such as "acquired=is now the leader".
type Phrases []string

// Validate reports a phrase that is malformed, or a hold that could only begin or only end.
func (p Phrases) Validate() error {
	begins, ends := false, false
	for _, phrase := range p {
		verb, text := cutPhrase(phrase)
		if text == "" || verb != marker.Acquired && verb != marker.Release && verb != marker.Released {
			return fmt.Errorf("%q: want acquired=TEXT, release=TEXT or released=TEXT", phrase)
		}
		begins, ends = begins || verb == marker.Acquired, ends || verb != marker.Acquired
	}
	if begins != ends {
		return fmt.Errorf("%q: want both acquired=TEXT and either release=TEXT or released=TEXT", p[0])
	}
	return nil
}

func cutPhrase(phrase string) (marker.Verb, string) {
	verb, text, _ := strings.Cut(phrase, "=")
	return marker.Verb(verb), text
}

// match returns the phrase with the longest text that a line contains, or "".
func (p Phrases) match(line string) (found string) {
	longest := 0
	for _, phrase := range p {
		if _, text := cutPhrase(phrase); len(text) > longest && strings.Contains(line, text) {
			found, longest = phrase, len(text)
		}
	}
	return found
}

// phrase follows a line that counts as a marker, but names no lock.
func (t *tracker) phrase(phrase string, from guest.Caller) {
	if !slices.Contains(t.log.Phrases, phrase) {
		t.log.Phrases = append(t.log.Phrases, phrase)
	}
	verb, _ := cutPhrase(phrase)
	lock := ""
	if verb == marker.Acquired {
		lock = t.justAcquired(from)
	} else if u := t.nearest(from, func(u *use) bool { return u.holding() || verb == marker.Released }); u != nil {
		lock = u.Lock
	}
	if lock != "" {
		t.marker(marker.Marker{Verb: verb, Lock: lock}, from)
	}
}

// justAcquired names the lock that a caller has reported, after its key. It returns "" for a holder that only says so again.
func (t *tracker) justAcquired(from guest.Caller) string {
	attempt := &use{Hold: &evidence.Hold{Thread: from.Thread, Acquirers: []guest.Caller{from}, Attempted: t.now()}}
	t.backdate(attempt)
	asked := ""
	for _, r := range t.requests[attempt.since:] {
		if i := slices.IndexFunc(r.Keys, t.isLockKey); i >= 0 && attempt.sent(r) {
			asked = r.Keys[i]
		}
	}
	held := t.nearest(from, func(u *use) bool { return u.holding() && (asked == "" || u.isActor(from) || u.Includes(from)) })
	switch claims := t.claimsFor(attempt); {
	case len(claims) > 0 && (held == nil || claims[0].Conditional || t.isLockKey(claims[0].Key)):
		return claims[0].Key
	case held != nil:
		return ""
	}
	return cmp.Or(asked, "lock") // No server has granted it.
}
