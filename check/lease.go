package check

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"time"

	"locksim/history"
)

// act is what a normalised operation did to the lock.
type act uint8

const (
	granted  act = iota + 1
	extended     // a longer or shorter promise took the place of the standing one
	released
	notHeld // the grant was told that it does not hold the lock
	heldBy  // a read named the grant as the holder
	nobody  // a read found no holder
)

// claim is one normalised operation: a history without what can never matter, and with every
// unknown outcome folded into the promises that it may have ended.
type claim struct {
	*operation
	act       act
	capacity  int32 // of a shared lock; 0 for a mutex
	left      int32 // of a granted: how many confirmed operations of the grant there are
	call, ret pos
	loss      pos // from here on the grant may be lost
	free      pos // from here on the lock may be granted to another: loss and lock-delay
	token     int64
}

// sure is what the operations of one grant say together.
type sure struct {
	confirmed int32
	made      pos // the grant had been made by here: least return of a confirmed operation
	over      pos // and it surely was over by here: least return of a "not held" called after that
	// Unknown outcomes may have ended its promises: they hold at most up to here.
	cutLoss, cutFree pos
	ended            pos // its session ended here

	told  *operation // The "not held" behind over.
	delay time.Duration
}

// leaseState is what the promise verdict works out about one grant.
type leaseState struct {
	sure sure
	hold hold
}

// lease is a batch as the lease specification sees it.
//
// Unknown outcomes are folded, none is left pending:
//   - an unknown release ends every promise of its grant at its call, unless the
//     grant surely was over before: told "not held", or its lock seen free;
//   - an unknown shorter extension ends them at what it asked for, or at its call;
//   - an unknown longer extension is dropped;
//   - an unknown acquire is dropped, unless an operation confirms it: then it is
//     a grant that promises nothing, made by the return of that operation;
//   - the end of a session ends the promises of its grants, which were made before;
//   - so does the deletion of its key by its own client, outside a release that was refused,
//     unless it was extended later;
//   - a grant was made before its key expired, if the service is one and recorded that;
//   - a client that is granted the lock again loses what it had when it is told of it;
//   - refusals are dropped, and nothing comes of a "not held" for a grant that
//     never was.
type lease struct {
	*Record
	batch batch
	reads bool // with those that ask who holds a lock, but for the refuted ones
	free  []sighting
}

// sighting is a read that found a lock free.
type sighting struct {
	lock int32
	call pos
	ret  pos // the least return of this one and of those of the lock called after it
}

// lease normalises b, with or without the reads of who holds a lock. It reuses the memory of the
// previous lease, which is no longer valid afterwards.
func (r *Record) lease(b batch, reads bool) *lease {
	l := &lease{Record: r, batch: b, reads: reads}
	r.states = zeroed(r.states, len(b.grants))
	for i, g := range b.grants {
		g.leaseState = &r.states[i]
		g.sure = sure{made: never, over: never, cutLoss: never, cutFree: never, ended: never}
	}
	for _, o := range b.operations {
		l.confirm(o)
	}
	for _, g := range b.grants {
		r.cutAtSessionEnd(g)
	}
	l.findEnds()
	for _, o := range b.operations {
		l.fold(o)
	}
	for _, g := range b.grants {
		l.cutAtDeletion(g)
		l.cutAtNext(g)
	}
	return l
}

// counts reports whether o is a read that is to be looked at.
func (l *lease) counts(o *operation) bool {
	return l.reads && o.verb == history.Read && !o.refuted && !o.late && o.outcome == history.OK
}

// confirm notes what a confirmed operation says about its grant.
func (l *lease) confirm(o *operation) {
	if o.grant == nil || o.late || o.outcome != history.OK || o.verb == history.Read && !l.counts(o) {
		return
	}
	s := &o.grant.sure
	if o.verb != history.Acquire {
		s.confirmed++
	}
	s.made = min(s.made, o.doneBy())
	if o.verb == history.Acquire {
		s.made = min(s.made, l.made(o))
	}
	s.delay = max(s.delay, l.event(o.ret).Delay)
}

// fold turns the unknown outcome of o into a cut of its grant's promises.
func (l *lease) fold(o *operation) {
	if o.late && o.verb == history.Release && o.grant.reader == o.grant.next.reader {
		l.cut(o.grant.next, eventPos(o.call), eventPos(o.call), eventPos(o.call))
	}
	if o.outcome != history.Unknown || o.grant == nil {
		return
	}
	s := &o.grant.sure
	loss := eventPos(o.call)
	free := loss
	switch o.verb {
	case history.Release:
	case history.Extend:
		asked := l.event(o.call).Until
		shorter := func(than *operation) bool { return than.ret < o.call && asked < than.until }
		if asked == 0 || !slices.ContainsFunc(o.grant.confirmed(), shorter) {
			return
		}
		loss, free = max(loss, l.instant(asked)), max(loss, l.instant(after(asked, s.delay)))
	default:
		return
	}
	l.cut(o.grant, eventPos(o.call), loss, free)
}

// cut lets the promises of g end by loss, and its lock be free by free, because of what was
// asked for at p. Where the grant surely was over by then, that withdraws nothing.
func (l *lease) cut(g *grant, p, loss, free pos) {
	s := &g.sure
	if s.over < p || l.seenFree(g.lock, s.made) < p {
		return
	}
	s.cutLoss, s.cutFree = min(s.cutLoss, loss), min(s.cutFree, free)
}

// findEnds collects when each grant surely was over, and when each lock was seen free.
func (l *lease) findEnds() {
	for _, o := range l.batch.operations {
		switch {
		case o.outcome == history.NotHeld && o.grant != nil:
			if s := &o.grant.sure; eventPos(o.call) >= s.made && o.doneBy() < s.over {
				s.over, s.told = o.doneBy(), o
			}
		case l.counts(o) && o.grant == nil:
			l.free = append(l.free, sighting{o.lock, eventPos(o.call), o.doneBy()})
		}
	}
	slices.SortFunc(l.free, func(a, b sighting) int {
		return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.call, b.call))
	})
	for i := len(l.free) - 2; i >= 0; i-- {
		if next := &l.free[i+1]; next.lock == l.free[i].lock {
			l.free[i].ret = min(l.free[i].ret, next.ret)
		}
	}
}

// seenFree is by when lock had been seen free by a read called at p or later.
func (l *lease) seenFree(lock int32, p pos) pos {
	k := sort.Search(len(l.free), func(i int) bool {
		s := &l.free[i]
		return s.lock > lock || s.lock == lock && s.call >= p
	})
	if k == len(l.free) || l.free[k].lock != lock {
		return never
	}
	return l.free[k].ret
}

// claims yields the claims of the batch in the order of their calls, or only those of the
// operations that match. They are derived each time, since a list would double an operation's size.
func (l *lease) claims(match func(*operation) bool) iter.Seq[claim] {
	return func(yield func(claim) bool) {
		for _, o := range l.batch.operations {
			if match != nil && !match(o) {
				continue
			}
			if c := l.claim(o); c.act != 0 && !yield(c) {
				return
			}
		}
	}
}

// claim returns the claim that o makes. Its act is 0 if it makes none.
func (l *lease) claim(o *operation) claim {
	c := claim{operation: o, call: eventPos(o.call), ret: o.doneBy()}
	if l.isShared(o.lock) {
		c.capacity = l.capacities[o.lock]
	}
	if o.grant == nil {
		if l.counts(o) {
			c.act = nobody
		}
		return c // or it is about no grant: there is nothing to hold against it
	}
	s := &o.grant.sure
	switch {
	case l.counts(o):
		c.act = heldBy
	case o.verb == history.Read || o.late:
	case o.verb == history.Acquire && o.outcome == history.OK:
		c.act, c.left, c.token = granted, s.confirmed, l.event(o.ret).Token
		if o.grant.reader || c.capacity > 1 {
			c.token = 0 // Concurrent holders have no order that tokens could follow.
		}
		c.ret = min(l.made(o), s.ended)
		l.promise(&c)
	case o.verb == history.Acquire && o.outcome == history.Unknown && s.confirmed > 0:
		c.act, c.left = granted, s.confirmed
		c.ret, c.loss, c.free = s.made, always, always
	case o.outcome == history.NotHeld:
		c.act = notHeld
	case o.verb == history.Extend && o.outcome == history.OK:
		c.act = extended
		l.promise(&c)
	case o.verb == history.Release && o.outcome == history.OK:
		c.act = released
	}
	return c
}

// promise sets what the return behind c promises.
func (l *lease) promise(c *claim) {
	until, s := c.until, &c.grant.sure
	c.loss = l.instantNear(c.operation.call, until)
	c.free = c.loss
	if s.delay > 0 {
		c.free = l.instant(after(until, s.delay))
	}
	c.loss, c.free = min(c.loss, s.cutLoss), min(c.free, s.cutFree)
}

// after is t+d, where a promise for ever stays one.
func after(t, d time.Duration) time.Duration {
	if t > history.Forever-d {
		return history.Forever
	}
	return t + d
}
