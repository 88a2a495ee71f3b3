package check

import "slices"

// believers is the set of open beliefs in one lock. Adding and removing one takes constant time.
type believers struct {
	// beliefs are those of the Record. The set refers to them by index.
	beliefs []*belief
	// links, by belief, form a ring in the order in which the open beliefs began. The extra last
	// element is the head of the ring.
	links []beliefLink
	// modes counts the open beliefs by client.
	modes []modeCounts
	count int
	// clients counts the distinct clients, and readers and writers those with a belief of that mode.
	clients, readers, writers int
}

type beliefLink struct{ earlier, later int32 }

type modeCounts struct{ reading, writing int32 }

// reset empties the set and sizes it for r.
func (s *believers) reset(r *Record) {
	*s = believers{beliefs: r.beliefs, links: zeroed(s.links, len(r.beliefs)+1), modes: zeroed(s.modes, len(r.clients))}
	s.links[s.head()] = beliefLink{s.head(), s.head()}
}

func (s *believers) head() int32 { return int32(len(s.beliefs)) }

func (s *believers) add(i int32) {
	last := s.links[s.head()].earlier
	s.links[i] = beliefLink{last, s.head()}
	s.links[last].later, s.links[s.head()].earlier = i, i
	s.tally(s.beliefs[i], 1)
}

func (s *believers) remove(i int32) {
	link := s.links[i]
	s.links[link.earlier].later, s.links[link.later].earlier = link.later, link.earlier
	s.tally(s.beliefs[i], -1)
}

func (s *believers) tally(b *belief, change int) {
	c := &s.modes[b.client.index]
	s.count += change
	s.countClient(c, -1)
	if b.grant.reader {
		c.reading += int32(change)
	} else {
		c.writing += int32(change)
	}
	s.countClient(c, 1)
}

func (s *believers) countClient(c *modeCounts, sign int) {
	s.readers += sign * int(min(c.reading, 1))
	s.writers += sign * int(min(c.writing, 1))
	s.clients += sign * int(min(c.reading+c.writing, 1))
}

// exceed reports whether more clients believe than a lock with this capacity admits.
func (s *believers) exceed(capacity int) bool {
	return s.writers > capacity || s.writers > 0 && s.readers > 0 && s.clients > 1
}

// list returns at most limit beliefs: the oldest ones and the newest.
func (s *believers) list(limit int) []*belief {
	list, head := make([]*belief, 0, min(limit, s.count)), s.links[s.head()]
	for i := head.later; i != head.earlier && len(list) < limit-1; i = s.links[i].later {
		list = append(list, s.beliefs[i])
	}
	return append(list, s.beliefs[head.earlier])
}

func clientNames(beliefs []*belief) []string {
	names := make([]string, len(beliefs))
	for i, b := range beliefs {
		names[i] = b.client.name
	}
	slices.Sort(names)
	return slices.Compact(names)
}
