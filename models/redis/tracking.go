package redis

import (
	"slices"
	"strings"
	"time"

	"locksim/clock"
	"locksim/internal/base/resp"
)

// tracking is the state of client-side caching on a connection.
type tracking struct {
	// With tracks (CLIENT TRACKING ON OPTOUT) the client is told when a key in read changes. With
	// noLoop it is not told of its own changes.
	tracks, noLoop bool
	read           []string
}

// startTracking serves CLIENT TRACKING, and reports whether the options are supported.
func (t *tracking) startTracking(options []string) bool {
	switch words := strings.ToUpper(strings.Join(options, " ")); words {
	case "OFF", "ON OPTIN": // OPTIN tracks nothing before CLIENT CACHING YES.
		*t = tracking{}
	case "ON", "ON NOLOOP", "ON OPTOUT", "ON OPTOUT NOLOOP":
		t.tracks, t.noLoop = true, strings.HasSuffix(words, "NOLOOP")
	default:
		return false
	}
	return true
}

// hasRead notes which keys the command that is being executed reads. That may be one of a script.
func (n *Node) hasRead(keys []string) {
	s := n.serving
	if s == nil || !s.tracks {
		return
	}
	for _, key := range keys {
		if !slices.Contains(s.read, key) {
			s.read = append(s.read, key)
		}
	}
	n.watch()
}

// invalidate tells who has read a key that it has changed.
func (n *Node) invalidate(key string) {
	for _, s := range n.sessions {
		s.dirty = s.dirty || slices.Contains(s.watched, key)
		// Tracking goes by the name alone, whatever the database.
		isNamesake := func(read string) bool { return nameOf(read) == nameOf(key) }
		if !slices.ContainsFunc(s.read, isNamesake) {
			continue
		}
		s.read = slices.DeleteFunc(s.read, isNamesake)
		if s.resp3 && (s != n.serving || !s.noLoop) {
			s.push(Reply(resp.Push(true, resp.Array(resp.Bulk("invalidate"), resp.Strings(nameOf(key))))))
		}
	}
}

// invalidateAll tells every client that tracks keys to forget them all, as a flush of any database does.
func (n *Node) invalidateAll() {
	for _, s := range n.sessions {
		s.read = nil
		if s.tracks && s.resp3 {
			s.push(Reply(resp.Push(true, resp.Array(resp.Bulk("invalidate"), string(null3)))))
		}
	}
}

// watch lets the node notice by itself that a key has expired which somebody tracks. Redis looks
// every 100 ms.
func (n *Node) watch() {
	first := item{when: never}
	for _, s := range n.sessions {
		for _, key := range s.read {
			if i, ok := n.keys[key]; ok && i.when < first.when {
				first = i
			}
		}
	}
	n.next.Cancel()
	if first.when-n.now() > longestTerm.Milliseconds() || !n.serves() {
		return
	}
	by := clock.Wall
	if n.config.Clock == Monotonic {
		by = clock.Monotonic
	}
	over := time.Duration(first.when+1)*time.Millisecond - Epoch
	n.next = n.server.Machine().SetAlarm(by, over, func() {
		const often = 100 * time.Millisecond
		n.next = n.server.After(clock.Monotonic, often-n.server.Now(clock.Monotonic)%often, func() {
			n.lapseAll(n.now())
			n.watch()
		})
	})
}
