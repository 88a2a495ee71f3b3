package redisstream

import "locksim/internal/base/resp"

// transfer is how XCLAIM or XAUTOCLAIM passes entries to a consumer.
type transfer struct {
	consumer           string
	minIdle, delivered int64
	// count replaces the number of deliveries, unless it is negative.
	count         int64
	justID, force bool
}

func (c *call) newTransfer() transfer {
	return transfer{consumer: c.args[3], minIdle: c.integer(4), delivered: c.now, count: -1}
}

// take claims one entry, and returns its part of the reply or "". Deleted means that it was pending and no longer exists.
func (c *call) take(s *Stream, g *group, t transfer, at id) (reply string, deleted bool) {
	position, exists := s.search(at)
	if !exists && !c.keepsDeleted {
		return "", s.dropPending(g, func(p *pending) bool { return p.id == at }) > 0
	}
	i, isPending := g.search(at)
	if isPending && t.minIdle > 0 && c.now-g.pending[i].delivered < t.minIdle || !isPending && !(t.force && exists) {
		return "", false
	}
	p := g.ensurePending(at)
	p.consumer, p.delivered = t.consumer, t.delivered
	s.see(g, t.consumer, c.now)
	if t.count >= 0 {
		p.count = t.count
	} else if !t.justID {
		p.count++
	}
	if t.justID {
		s.Revision++
		return at.reply(), false
	}
	if !exists {
		s.Revision++
		return null, false
	}
	s.noteDelivery()
	return s.entries[position].reply(), false
}

func (c *call) noteAttempt(s *Stream, g *group, consumer string) {
	if c.notesAttempts {
		s.see(g, consumer, c.now)
	}
}

func (c *call) claim() string {
	s, g := c.namedGroup()
	t, i := c.newTransfer(), 5
	var ids []id
	for ; i < len(c.args); i++ {
		at, isID := parseID(c.args[i], 0)
		if !isID {
			break
		}
		ids = append(ids, at)
	}
	last := c.claimOptions(&t, i)
	if c.failed() {
		return ""
	}
	if last.compare(g.last) > 0 {
		g.last = last
		s.Revision++
	}
	c.noteAttempt(s, g, t.consumer)
	var claimed []string
	for _, at := range ids {
		if reply, _ := c.take(s, g, t, at); reply != "" {
			claimed = append(claimed, reply)
		}
	}
	return resp.Array(claimed...)
}

// claimOptions reads the options of XCLAIM from a position on, and returns that of LASTID.
func (c *call) claimOptions(t *transfer, i int) (last id) {
	for ; i < len(c.args); i++ {
		switch {
		case c.is(i, "FORCE"):
			t.force = true
		case c.is(i, "JUSTID"):
			t.justID = true
		case c.is(i, "IDLE"):
			i++
			t.delivered = c.now - c.integer(i)
		case c.is(i, "TIME"):
			i++
			t.delivered = c.integer(i)
		case c.is(i, "RETRYCOUNT"):
			i++
			t.count = c.integer(i)
		case c.require(c.is(i, "LASTID"), "ERR Unrecognized XCLAIM option '"+c.args[i]+"'"):
			i++
			last = c.id(c.word(i))
		}
	}
	if t.delivered < 0 || t.delivered > c.now {
		t.delivered = c.now
	}
	return last
}

func (c *call) autoClaim() string {
	// By default Redis claims 100 entries, and it looks at ten for each.
	const attemptsEach, maxCount = 10, 1 << 59
	t, start, count := c.newTransfer(), c.bound(5, false), int64(100)
	for i := 6; i < len(c.args); i++ {
		if c.is(i, "JUSTID") {
			t.justID = true
		} else if c.require(c.is(i, "COUNT"), syntaxError) {
			i++
			count = c.integer(i)
			c.require(count > 0 && count < maxCount, "ERR COUNT must be > 0")
		}
	}
	s, g := c.namedGroup()
	if c.failed() {
		return ""
	}
	c.noteAttempt(s, g, t.consumer)
	var claimed, deleted []string
	var cursor id
	for attempt, p := range g.selectPending(func(p *pending) bool { return p.id.compare(start) >= 0 }) {
		if int64(attempt) == count*attemptsEach || int64(len(claimed)+len(deleted)) == count {
			cursor = p.id
			break
		}
		if reply, isDeleted := c.take(s, g, t, p.id); isDeleted {
			deleted = append(deleted, p.id.reply())
		} else if reply != "" {
			claimed = append(claimed, reply)
		}
	}
	if c.keepsDeleted {
		return resp.Array(cursor.reply(), resp.Array(claimed...))
	}
	return resp.Array(cursor.reply(), resp.Array(claimed...), resp.Array(deleted...))
}
