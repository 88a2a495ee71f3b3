package redisstream

import (
	"maps"
	"slices"
	"strconv"

	"locksim/internal/base/resp"
)

const noKey = "ERR no such key"

func (c *call) listPending() string {
	if len(c.args) == 3 {
		return c.summarizePending()
	}
	i, minIdle := 3, int64(0)
	c.require(len(c.args) >= 6 && len(c.args) <= 9, syntaxError)
	if c.is(i, "IDLE") {
		i, minIdle = i+2, c.integer(i+1)
	}
	count, start, end := c.integer(i+2), c.bound(i, false), c.bound(i+1, true)
	_, g := c.namedGroup()
	if g == nil || count <= 0 {
		return resp.Array()
	}
	wanted := func(p *pending) bool {
		isOwn := len(c.args) <= i+3 || p.consumer == c.args[i+3]
		return isOwn && p.id.compare(start) >= 0 && p.id.compare(end) <= 0 && (minIdle == 0 || c.now-p.delivered >= minIdle)
	}
	var list []string
	for _, p := range limit(g.selectPending(wanted), count) {
		list = append(list, resp.Array(p.id.reply(), resp.Bulk(p.consumer), integer(max(0, c.now-p.delivered)), integer(p.count)))
	}
	return resp.Array(list...)
}

func (c *call) summarizePending() string {
	_, g := c.namedGroup()
	if g == nil || len(g.pending) == 0 {
		return resp.Array(integer(0), null, null, Nothing)
	}
	var consumers []string
	for _, name := range slices.Sorted(maps.Keys(g.consumers)) {
		if count := g.pendingOf(name); count > 0 {
			consumers = append(consumers, resp.Strings(name, strconv.Itoa(count)))
		}
	}
	return resp.Array(integer(len(g.pending)), g.pending[0].id.reply(), g.pending[len(g.pending)-1].id.reply(), resp.Array(consumers...))
}

// record returns a map, given its names and their encoded values in turn.
func (c *call) record(pairs ...string) string {
	for i := 0; i < len(pairs); i += 2 {
		pairs[i] = resp.Bulk(pairs[i])
	}
	return resp.Map(c.resp3, pairs...)
}

func (c *call) describeStream() string {
	s := c.stream(c.args[2])
	if !c.require(s != nil, noKey) {
		return ""
	}
	first, last := null, null
	if len(s.entries) > 0 {
		first, last = s.entries[0].reply(), s.entries[len(s.entries)-1].reply()
	}
	nodes := min(1, len(s.entries)) // as for up to 100 entries
	return c.record("length", integer(len(s.entries)), "radix-tree-keys", integer(nodes), "radix-tree-nodes", integer(nodes+1),
		"last-generated-id", s.last.reply(), "max-deleted-entry-id", s.maxDeleted.reply(), "entries-added", integer(s.added),
		"recorded-first-entry-id", s.first().reply(), "groups", integer(len(s.groups)), "first-entry", first, "last-entry", last)
}

func (c *call) describeGroups() string {
	s := c.stream(c.args[2])
	if !c.require(s != nil, noKey) {
		return ""
	}
	orNull := func(n int64, known bool) string {
		if known {
			return integer(n)
		}
		return null
	}
	var list []string
	for _, name := range slices.Sorted(maps.Keys(s.groups)) {
		g := s.groups[name]
		read := g.read
		if read == unknown || s.added == 0 || s.hasGapFrom(g.last) {
			read = s.rank(g.last)
		}
		list = append(list, c.record("name", resp.Bulk(name), "consumers", integer(len(g.consumers)), "pending", integer(len(g.pending)),
			"last-delivered-id", g.last.reply(), "entries-read", orNull(g.read, g.read != unknown),
			"lag", orNull(s.added-read, read != unknown)))
	}
	return resp.Array(list...)
}

func (c *call) describeConsumers() string {
	_, g := c.managedGroup(noKey)
	if g == nil {
		return ""
	}
	var list []string
	for _, name := range slices.Sorted(maps.Keys(g.consumers)) {
		idle := max(0, c.now-g.consumers[name])
		list = append(list, c.record("name", resp.Bulk(name), "pending", integer(g.pendingOf(name)), "idle", integer(idle)))
	}
	return resp.Array(list...)
}

// hasGapFrom reports whether XDEL may have removed an entry from the middle of the stream, at or after an ID.
func (s *Stream) hasGapFrom(at id) bool {
	return len(s.entries) > 0 && s.first().compare(s.maxDeleted) <= 0 && at.compare(s.maxDeleted) <= 0
}

// rank returns how many entries were ever added up to an ID, or unknown. Redis can tell only at the ends of a stream.
func (s *Stream) rank(at id) int64 {
	removed := s.added - int64(len(s.entries))
	switch {
	case s.added == 0, at == s.last, len(s.entries) == 0 && at.compare(s.last) < 0:
		return s.added
	case at.compare(s.first()) > 0 || s.hasGapFrom(id{}):
		return unknown
	case at == s.first():
		return removed + 1
	}
	return removed
}
