package check

import (
	"cmp"
	"slices"

	"locksim/history"
)

// A shared lock is a read-write lock or a semaphore. At any moment it is held either by any number
// of readers, or by at most its capacity of other grants, which are called writers here.

func (r *Record) noteSharing(e *history.Event) { r.sharing = r.sharing || e.Shared || e.Permits > 1 }

// findSharedLocks sets the capacity of each shared lock to the most permits that an acquire of it
// declares, and marks the grants of readers.
func (r *Record) findSharedLocks() {
	if !r.sharing {
		return
	}
	mark := func(g *grant, lock int32, reader bool, permits int32) {
		if !reader && permits <= 1 {
			return
		}
		if r.capacities == nil {
			r.capacities = make([]int32, len(r.locks))
		}
		r.capacities[lock] = max(r.capacities[lock], permits, 1)
		g.reader = g.reader || reader
	}
	for _, g := range r.grants {
		if o := g.acquire; o != nil {
			asked, reply := r.event(o.call), r.event(max(o.call, o.ret))
			mark(g, g.lock, asked.Shared || reply.Shared, max(asked.Permits, reply.Permits))
		}
	}
	for _, b := range r.beliefs {
		e := r.event(b.began)
		mark(b.grant, b.lock, e.Shared, e.Permits)
	}
}

func (r *Record) isShared(lock int32) bool {
	return r.capacities != nil && lock != none && r.capacities[lock] > 0
}

// capacity returns how many writers may hold a lock at once.
func (r *Record) capacity(lock int32) int {
	if r.isShared(lock) {
		return int(r.capacities[lock])
	}
	return 1
}

// compatible reports whether two grants of one lock may hold it together.
func (r *Record) compatible(a, b *grant) bool {
	return a.reader == b.reader && (a.reader || r.capacity(a.lock) > 1)
}

// excludeShared reports each core that begins while its lock has no room for it. It returns the
// intervals in which no writer, and those in which no reader, can be granted the lock.
func (s *sweep) excludeShared(r *Record, cores []*hold) (blockWriters, blockReaders []*hold) {
	slices.SortFunc(cores, byStart)
	// reader is the reader that ends last. writers are those that end last, sorted by their ends.
	var reader *hold
	var writers []*hold
	for i, h := range cores {
		if i > 0 && cores[i-1].lock != h.lock {
			reader, writers = nil, nil
		}
		for len(writers) > 0 && writers[0].free < h.got {
			writers = writers[1:]
		}
		capacity := r.capacity(h.lock)
		switch {
		case h.grant.reader && len(writers) > 0, len(writers) == capacity:
			s.found(grantedTwice, writers[0], h, h.proof)
		case !h.grant.reader && reader != nil && reader.free >= h.got:
			s.found(grantedTwice, reader, h, h.proof)
		}
		if h.grant.reader {
			blockWriters = append(blockWriters, h)
			if reader == nil || h.free > reader.free {
				reader = h
			}
			continue
		}
		blockReaders = append(blockReaders, h)
		place, _ := slices.BinarySearchFunc(writers, h, byEnd)
		if writers = slices.Insert(writers, place, h); len(writers) >= capacity {
			writers = writers[len(writers)-capacity:]
			blockWriters = append(blockWriters, &hold{grant: h.grant, lock: h.lock, got: h.got, free: writers[0].free})
		}
	}
	return blockWriters, blockReaders
}

// sharedHolders is the part of porcupine's state for a shared lock. Each element is the state that
// a mutex with that one holder would have. They are sorted by grant, and never modified.
type sharedHolders []sharedHolder

type sharedHolder struct {
	grant *grant
	state
}

// afterShared is the sequential model of a shared lock. Operations on a grant follow the rules of a
// mutex. A new grant first needs those holders to expire that leave no room for it.
func (s state) afterShared(c *claim) (state, bool) {
	var holders sharedHolders
	if s.shared != nil {
		holders = slices.Clone(*s.shared)
	}
	s.at = max(s.at, c.call)
	legal := c.act == notHeld || c.act == nobody
	if c.act == granted {
		holders, legal = s.admit(holders, c)
	}
	for i := range holders {
		h := &holders[i]
		if c.act == granted || c.act != nobody && h.grant != c.grant {
			continue
		}
		if h.state, legal = h.after(c); !legal {
			break
		}
		s.at, h.at = max(s.at, h.at), always
	}
	holders = slices.DeleteFunc(holders, func(h sharedHolder) bool { return h.left == 0 && h.free <= s.at })
	s.shared = &holders
	return s, legal && s.at < c.ret
}

// admit advances s to when there is room for the grant of c, and adds it to the holders.
func (s *state) admit(holders sharedHolders, c *claim) (sharedHolders, bool) {
	// Those that can expire come first, and among them those that expire first.
	slices.SortFunc(holders, func(a, b sharedHolder) int {
		return cmp.Or(cmp.Compare(min(a.left, 1), min(b.left, 1)), cmp.Compare(a.free, b.free))
	})
	for len(holders) > 0 && (holders[0].grant.reader != c.grant.reader || !c.grant.reader && len(holders) >= int(c.capacity)) {
		if holders[0].left > 0 {
			return nil, false
		}
		s.at, holders = max(s.at, holders[0].free), holders[1:]
	}
	if c.token != 0 && c.token <= s.token {
		return nil, false
	}
	s.token = max(s.token, c.token)
	holders = append(holders, sharedHolder{c.grant, state{holder: c.grant, left: c.left, loss: c.loss, free: c.free, at: always}})
	slices.SortFunc(holders, func(a, b sharedHolder) int { return cmp.Compare(a.grant.number, b.grant.number) })
	return holders, true
}

func (s state) equal(other state) bool {
	if s.shared != nil && other.shared != nil && slices.Equal(*s.shared, *other.shared) {
		s.shared = other.shared
	}
	return s == other
}

// holders returns the grants that hold the lock in s.
func (s state) holders() []*grant {
	var list []*grant
	if s.holder != nil {
		list = append(list, s.holder)
	}
	if s.shared != nil {
		for _, h := range *s.shared {
			list = append(list, h.holders()...)
		}
	}
	return list
}
