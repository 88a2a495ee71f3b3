package redis

import (
	"maps"
	"slices"
	"strings"
	"time"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// Bytes is what a client writes of the Redis protocol (RESP) on a connection to a node, with
// sim.Process.Write: any number of commands, of which the last may go on in the next piece.
// The node answers each piece with an [Answer]. What it says besides, to a client that tracks keys,
// is a [Reply].
type Bytes []byte

// Label is the name of the first command, in capitals, for the history.
func (b Bytes) Label() string {
	if c, _, ok := b.Next(); ok {
		return strings.ToUpper(c.Label())
	}
	return ""
}

// Next is the first command and what follows it, if that command is complete.
func (b Bytes) Next() (c Command, rest Bytes, ok bool) {
	return resp.Next(b)
}

// Answer is what a node says to a piece.
type Answer struct {
	// Replies are those to the commands that the piece completed.
	Replies []Reply
	// Keys are those that these commands have set, given another term, or deleted. They do not
	// go over the wire: they tell whoever judges the run what the client was promised.
	Keys []Key
	// Vain are the names of keys that these commands were about and got nothing for, since the
	// client has no such key, or no more. They do not go over the wire either.
	Vain []string
}

// Key is what a client's command has made of a key.
type Key struct {
	Name, Value string
	Term        time.Duration // 0 for a key without an expiry
	Gone        bool          // it was deleted
}

// Label is the first reply, for the history.
func (a Answer) Label() string {
	if len(a.Replies) == 0 {
		return ""
	}
	return a.Replies[0].Label()
}

// read takes a piece of what a client writes.
func (n *Node) read(r sim.Request) {
	var a Answer
	s := n.session(r.Conn())
	before := maps.Clone(n.keys)
	rest := append(s.unread, r.Body.(Bytes)...)
	for c, after, ok := rest.Next(); ok; c, after, ok = rest.Next() {
		s.queue = append(s.queue, redistap.Command{Args: c})
		s.drain()
		replies := s.takeAnswer().Replies
		if a.Replies = append(a.Replies, replies...); len(replies) > 0 && replies[0].empty() {
			isOwn := func(name string) bool { return n.keys[qualify(s.database, name)].by == s.conn.Client() }
			a.Vain = append(a.Vain, slices.DeleteFunc(slices.Clone(c[1:]), isOwn)...)
		}
		rest = after
	}
	s.unread = rest
	for _, name := range slices.Sorted(maps.Keys(n.keys)) {
		if i := n.keys[name]; i != before[name] && !i.counter {
			a.Keys = append(a.Keys, Key{Name: nameOf(name), Value: i.value, Term: n.term(i)})
		}
		delete(before, name)
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if i := before[name]; !i.counter && !i.over(n.now()) {
			a.Keys = append(a.Keys, Key{Name: nameOf(name), Value: i.value, Gone: true})
		}
	}
	n.reply(r, a)
}

// term is how long a key has left.
func (n *Node) term(i item) time.Duration {
	if i.when == never {
		return 0
	}
	return time.Duration(min(i.when-n.now(), longestTerm.Milliseconds())) * time.Millisecond
}

// longestTerm stands for any longer TTL where a duration is needed, which could overflow.
const longestTerm = 100 * 365 * 24 * time.Hour
