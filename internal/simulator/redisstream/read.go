package redisstream

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/base/resp"
)

// Read is an XREAD or an XREADGROUP.
type Read struct {
	Keys []string
	// Blocks means that it waits for an entry: Timeout milliseconds, or for ever if that is 0.
	Blocks  bool
	Timeout int64

	ids             []string
	count           int64
	grouped, noAck  bool
	group, consumer string
}

// ParseRead reports whether a read is well-formed.
func ParseRead(args []string) (Read, bool) {
	c := &call{name: Name(args), args: args}
	r := c.readOptions()
	return r, !c.failed()
}

func (c *call) readOptions() (r Read) {
	i, mayGroup := 1, c.name == "XREADGROUP"
	for ; !c.failed() && !c.is(i, "STREAMS"); i++ {
		switch {
		case c.is(i, "BLOCK"):
			i++
			r.Blocks, r.Timeout = true, c.integer(i)
			c.require(r.Timeout >= 0, "ERR timeout is negative")
		case c.is(i, "COUNT"):
			i++
			r.count = c.integer(i)
		case c.is(i, "GROUP") && mayGroup:
			r.grouped, r.group, r.consumer = true, c.word(i+1), c.word(i+2)
			i += 2
		case c.is(i, "NOACK") && mayGroup:
			r.noAck = true
		default:
			c.require(false, syntaxError)
		}
	}
	rest := c.args[min(i+1, len(c.args)):]
	c.require(len(rest) > 0, syntaxError)
	c.require(len(rest)%2 == 0, "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
	if c.require(r.grouped == mayGroup, "ERR Missing GROUP option for XREADGROUP") {
		r.Keys, r.ids = rest[:len(rest)/2], rest[len(rest)/2:]
	}
	return r
}

// Tails returns the streams that an XREAD reads from $.
func Tails(args []string) (keys []string) {
	r, _ := ParseRead(args) // A malformed command has no keys.
	for i, key := range r.Keys {
		if r.ids[i] == "$" {
			keys = append(keys, key)
		}
	}
	return keys
}

// Anchor returns a read that waits for what is added from now on, wherever the given one has $.
func Anchor(keys Keyspace, args []string) []string {
	r, _ := ParseRead(args) // A malformed command has no keys, and stays as it is.
	anchored := slices.Clone(args)
	for i, key := range r.Keys {
		if r.ids[i] != "$" || r.grouped {
			continue
		}
		var last id
		if s, _ := keys.Stream(key); s != nil {
			last = s.last
		}
		anchored[len(args)-len(r.ids)+i] = last.String()
	}
	return anchored
}

// Waits reports whether an anchored read that has found nothing would still find nothing, and not fail either.
func Waits(keys Keyspace, args []string) bool {
	r, _ := ParseRead(args) // It has been executed once.
	for i, key := range r.Keys {
		s, _ := keys.Stream(key)
		from, _ := parseID(r.ids[i], 0)
		if r.grouped {
			g := s.group(r.group)
			if g == nil {
				return false
			}
			from = g.last
		}
		if s != nil && len(s.after(from, 1)) > 0 {
			return false
		}
	}
	return true
}

func (c *call) read() string {
	r := c.readOptions()
	streams, positions := make([]*Stream, len(r.Keys)), make([]id, len(r.Keys))
	for i, key := range r.Keys {
		streams[i] = c.stream(key)
		c.require(!r.grouped || streams[i].group(r.group) != nil, noGroup(key, r.group)+" in XREADGROUP with GROUP option")
		switch r.ids[i] {
		case "$":
			c.require(!r.grouped, "ERR The $ ID is meaningless in the context of XREADGROUP")
			positions[i] = maxID
		case ">":
			c.require(r.grouped, "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
		default:
			positions[i] = c.id(r.ids[i])
		}
	}
	if c.failed() {
		return ""
	}
	var found []string
	for i, s := range streams {
		entries := resp.Array()
		switch {
		case r.ids[i] == ">":
			entries = c.readNew(s, r)
		case r.grouped: // A consumer's history is listed even if it is empty.
			found = append(found, resp.Bulk(r.Keys[i])+c.readPending(s, r, positions[i]))
		case s != nil:
			entries = replies(s.after(positions[i], r.count))
		}
		if entries != resp.Array() {
			found = append(found, resp.Bulk(r.Keys[i])+entries)
		}
	}
	switch {
	case len(found) == 0:
		return Nothing
	case c.resp3:
		return fmt.Sprintf("%%%d\r\n%s", len(found), strings.Join(found, ""))
	}
	return fmt.Sprintf("*%d\r\n*2\r\n%s", len(found), strings.Join(found, "*2\r\n"))
}

// readNew delivers the entries that the group has not delivered yet.
func (c *call) readNew(s *Stream, r Read) string {
	g := s.groups[r.group]
	c.noteAttempt(s, g, r.consumer)
	entries := s.after(g.last, r.count)
	for _, e := range entries {
		s.see(g, r.consumer, c.now) // Redis 7.0 takes no note of a consumer that gets nothing.
		if g.read != unknown && !s.hasGapFrom(e.id) {
			g.read++
		} else {
			g.read = s.rank(e.id)
		}
		g.last = e.id
		if !r.noAck {
			*g.ensurePending(e.id) = pending{e.id, r.consumer, c.now, 1}
		}
		s.noteDelivery()
	}
	return replies(entries)
}

// readPending delivers again what the consumer has not acknowledged.
func (c *call) readPending(s *Stream, r Read, after id) string {
	g := s.groups[r.group]
	s.see(g, r.consumer, c.now)
	var list []string
	wanted := func(p *pending) bool { return p.consumer == r.consumer && p.id.compare(after) > 0 }
	for _, p := range limit(g.selectPending(wanted), r.count) {
		i, exists := s.search(p.id)
		if !exists {
			list = append(list, resp.Array(p.id.reply(), Nothing))
			continue
		}
		p.delivered = c.now
		p.count++
		s.noteDelivery()
		list = append(list, s.entries[i].reply())
	}
	return resp.Array(list...)
}
