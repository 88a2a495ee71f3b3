package redisstream

import (
	"slices"
)

// unknown is a count of entries that deletions have made uncertain.
const unknown = -1

// group is a consumer group.
type group struct {
	// last is the last entry that it has delivered, and read is that entry's rank, or unknown.
	last id
	read int64
	// pending is in the order of the IDs.
	pending []*pending
	// consumers holds when each was last seen.
	consumers map[string]int64
}

// pending is an entry that was delivered, and is not acknowledged.
type pending struct {
	id       id
	consumer string
	// delivered is the time of the last of count deliveries.
	delivered, count int64
}

// group returns a group of a stream that may be nil, or nil.
func (s *Stream) group(name string) *group {
	if s == nil {
		return nil
	}
	return s.groups[name]
}

// see notes a call by a consumer, which so comes to exist.
func (s *Stream) see(g *group, consumer string, now int64) {
	if _, known := g.consumers[consumer]; !known {
		s.Revision++
	}
	g.consumers[consumer] = now
}

func (s *Stream) noteDelivery() {
	s.Deliveries++
	s.Revision++
}

func (g *group) search(at id) (int, bool) {
	return slices.BinarySearchFunc(g.pending, at, func(p *pending, at id) int { return p.id.compare(at) })
}

func (g *group) ensurePending(at id) *pending {
	i, found := g.search(at)
	if !found {
		g.pending = slices.Insert(g.pending, i, &pending{id: at, count: 1})
	}
	return g.pending[i]
}

func (g *group) selectPending(wanted func(*pending) bool) []*pending {
	return slices.DeleteFunc(slices.Clone(g.pending), func(p *pending) bool { return !wanted(p) })
}

func (g *group) pendingOf(consumer string) int {
	return len(g.selectPending(func(p *pending) bool { return p.consumer == consumer }))
}

// dropPending removes some pending entries, and counts them.
func (s *Stream) dropPending(g *group, dropped func(*pending) bool) int {
	before := len(g.pending)
	g.pending = slices.DeleteFunc(g.pending, dropped)
	s.Revision += before - len(g.pending)
	return before - len(g.pending)
}

func noGroup(key, name string) string {
	return "NOGROUP No such key '" + key + "' or consumer group '" + name + "'"
}

// namedGroup returns what "COMMAND KEY GROUP" names. The group is nil if the call has failed.
func (c *call) namedGroup() (*Stream, *group) {
	s := c.stream(c.args[1])
	if c.require(s.group(c.args[2]) != nil, noGroup(c.args[1], c.args[2])) {
		return s, s.group(c.args[2])
	}
	return nil, nil
}

const keyRequired = "ERR The XGROUP subcommand requires the key to exist. " +
	"Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."

// managedGroup is namedGroup for a subcommand.
func (c *call) managedGroup(keyMissing string) (*Stream, *group) {
	key, name := c.args[2], c.args[3]
	s := c.stream(key)
	c.require(s != nil, keyMissing)
	if c.require(s.group(name) != nil, "NOGROUP No such consumer group '"+name+"' for key name '"+key+"'") {
		return s, s.group(name)
	}
	return nil, nil
}

// placeGroup serves XGROUP CREATE and SETID.
func (c *call) placeGroup() string {
	creates, makesStream, read := c.name == "XGROUP CREATE", false, int64(unknown)
	for i := 5; i < len(c.args); i++ {
		if creates && c.is(i, "MKSTREAM") {
			makesStream = true
		} else if c.require(c.is(i, "ENTRIESREAD"), syntaxError) {
			i++
			read = c.integer(i)
			c.require(read >= unknown, "ERR value for ENTRIESREAD must be positive or -1")
		}
	}
	s := c.stream(c.args[2])
	c.require(s != nil || makesStream, keyRequired)
	if !creates {
		c.managedGroup(keyRequired)
	}
	var last id
	switch text := c.args[4]; {
	case text == "$" && s != nil:
		last = s.last
	case text != "$":
		last = c.id(text)
	}
	if !c.require(!creates || s.group(c.args[3]) == nil, "BUSYGROUP Consumer Group name already exists") {
		return ""
	}
	if s == nil {
		s = c.keys.Create(c.args[2])
	}
	if s.groups == nil {
		s.groups = map[string]*group{}
	}
	if creates {
		s.groups[c.args[3]] = &group{consumers: map[string]int64{}}
	}
	g := s.groups[c.args[3]]
	g.last, g.read = last, read
	s.Revision++
	return okay
}

func (c *call) destroyGroup() string {
	s := c.stream(c.args[2])
	if !c.require(s != nil, keyRequired) || s.group(c.args[3]) == nil {
		return integer(0)
	}
	delete(s.groups, c.args[3])
	s.Revision++
	return integer(1)
}

func (c *call) createConsumer() string {
	s, g := c.managedGroup(keyRequired)
	if g == nil {
		return ""
	}
	if _, exists := g.consumers[c.args[4]]; exists {
		return integer(0)
	}
	s.see(g, c.args[4], c.now)
	return integer(1)
}

func (c *call) deleteConsumer() string {
	s, g := c.managedGroup(keyRequired)
	if g == nil {
		return ""
	}
	delete(g.consumers, c.args[4])
	s.Revision++
	return integer(s.dropPending(g, func(p *pending) bool { return p.consumer == c.args[4] }))
}

func (c *call) acknowledge() string {
	s := c.stream(c.args[1])
	g := s.group(c.args[2])
	if g == nil {
		return integer(0)
	}
	ids := c.ids(3)
	if c.failed() {
		return ""
	}
	return integer(s.dropPending(g, func(p *pending) bool { return slices.Contains(ids, p.id) }))
}
