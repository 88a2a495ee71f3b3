package outcome

import (
	"regexp"
	"strings"

	"locksim/internal/harness/evidence"
)

// Effect is something that adds up if it is repeated: a write to an HTTP host, an inserted row or a pushed item.
type Effect struct {
	Request    *evidence.Request
	Key, Place string
	// Adds is false for a write to an HTTP host that only replaces something.
	Adds bool
	// Exact is its target and content, and Kind the same without what varies by time or chance. Neither has the sender's name.
	Exact, Kind string
}

// Effects returns those of a run, without the repeats that an idempotency key makes harmless.
func (t *Trace) Effects() (effects []Effect) {
	m, seen := &t.spec.masks, map[[2]string]bool{}
	for _, c := range t.changes {
		id := [2]string{c.Key, c.Member}
		hasIdempotencyKey := IsExternal(c.Key) && c.Member != ""
		adds := c.Old == nil && c.Kind != evidence.Value || hasIdempotencyKey
		if !adds && !IsExternal(c.Key) || hasIdempotencyKey && seen[id] {
			continue
		}
		seen[id] = true
		sender := c.request.Client
		effects = append(effects, Effect{Request: c.request, Key: c.Key, Place: c.place, Adds: adds,
			Exact: anonymous(c.Key+" "+format(decode(c.New)), sender), Kind: anonymous(c.place+" "+format(m.valueOf(c.Change, c.New)), sender)})
	}
	return effects
}

var alphanumeric = regexp.MustCompile(`[\pL\pN]+`)

// anonymous hides a client's own name in a text, which differs between copies that do the same.
func anonymous(text, client string) string {
	return alphanumeric.ReplaceAllStringFunc(text, func(found string) string {
		if strings.EqualFold(found, client) {
			return volatile
		}
		return found
	})
}
