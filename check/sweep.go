package check

import "locksim/history"

// hold is one grant as the sweep sees it: from when to when it surely kept everybody else out.
type hold struct {
	grant      *grant
	lock       int32
	asked, got pos  // it was made at a position in [asked, got)
	confirmed  pos  // greatest call of a confirmed operation: held at least so long
	renewed    pos  // greatest call of an extension
	loss, free pos  // as in claim; never before confirmed, and a release ends both
	made       bool // its acquire was granted, or proved to have been
	sound      bool // nothing confirms it outside its own time
	token      int64

	release *operation
	proof   *operation // behind got
	last    *operation // behind confirmed
}

// core reports whether h surely holds through [got, free). A hold without a core
// needs only one point at which it was made and was over again.
func (h *hold) core() bool { return h.free >= h.got }

// rule names a rule of the lease specification, by how it is broken.
type rule uint8

const (
	grantedTwice     rule = iota + 1 // grant other was made while grant held the lock
	grantedWhileHeld                 // grant was made while others held the lock, other among them
	neverGranted                     // an operation confirmed grant, which was never made
	notYetAsked                      // an operation confirmed grant before it was asked for
	releasedBefore                   // an operation confirmed grant after it was released
	toldLost                         // grant was told that it had lost the lock before it could have
	tokenNotGreater                  // the token of grant is not greater than that of other
	foundNobody                      // a read named nobody while grant held the lock
)

// finding is one broken rule, as the sweep finds it.
type finding struct {
	rule         rule
	lock         int32
	grant, other *grant
	proof        *operation
}

// sweep decides whether the promises of a lease were kept, exactly and in nearly
// linear time. They were if and only if
//   - the cores of a lock's grants are disjoint, or fit a shared lock (see excludeShared);
//   - every grant without a core finds a point outside all cores;
//   - tokens strictly increase, when those points are placed greedily in the
//     order of the tokens;
//   - every "not held" returned after its grant could be lost, or was called
//     before the grant was surely made;
//   - every read that found nobody finds a point at which no grant surely holds;
//   - nothing confirms a grant outside its own time.
type sweep struct {
	cores    row
	findings []finding
	broken   map[int32]bool // by lock: something was found on it
}

// sweep sweeps l.
func (l *lease) sweep() *sweep {
	s := &sweep{}
	for _, g := range l.batch.grants {
		g.hold = hold{
			grant: g, lock: none, asked: never, got: never, confirmed: always, renewed: always, loss: never, free: never,
		}
	}
	for c := range l.claims(nil) {
		s.take(&c)
	}
	for c := range l.claims(func(o *operation) bool { return o.verb == history.Extend }) {
		renew(&c)
	}
	for _, g := range l.batch.grants {
		s.settle(&g.hold)
	}
	for c := range l.claims(func(o *operation) bool { return o.outcome == history.NotHeld }) {
		s.told(&c)
	}
	s.readNobody(l)
	s.exclude(l)
	return s
}

func (s *sweep) found(r rule, h, other *hold, proof *operation) {
	f := finding{rule: r, lock: h.lock, grant: h.grant, proof: proof}
	if other != nil {
		f.other = other.grant
	}
	s.findings = appendDoubling(s.findings, f)
	if s.broken == nil {
		s.broken = map[int32]bool{}
	}
	s.broken[h.lock] = true
}

// take adds a claim to its grant's hold.
func (s *sweep) take(c *claim) {
	if c.act == nobody {
		return
	}
	h := &c.grant.hold
	h.lock = c.lock
	switch c.act {
	case notHeld:
		return
	case granted:
		h.made, h.asked, h.token = true, c.call, c.token
		if h.renewed == always {
			h.loss, h.free = c.loss, c.free
		}
	case released:
		if h.release != nil {
			s.found(releasedBefore, h, nil, c.operation)
		} else {
			h.release = c.operation
		}
	case extended, heldBy:
		if c.act == extended { // whose promise takes the place of the first
			h.renewed = max(h.renewed, c.call)
			h.loss, h.free = never, never
		}
		if c.call > h.confirmed {
			h.confirmed, h.last = c.call, c.operation
		}
	}
	// Where a confirmation is all that is known of a grant, it is the proof.
	if c.ret < h.got || c.ret == h.got && c.act != granted {
		h.got, h.proof = c.ret, c.operation
	}
}

// renew lets an extension replace the promise of its hold: the least promise
// among the extensions that can have been the last one counts.
func renew(c *claim) {
	if c.act != extended || c.ret <= c.grant.hold.renewed {
		return // or another extension was called after this one had returned
	}
	h := &c.grant.hold
	h.loss, h.free = min(h.loss, c.loss), min(h.free, c.free)
}

// settle makes out the stretch of a hold from all its claims.
func (s *sweep) settle(h *hold) {
	proof := h.last
	if h.release != nil {
		proof = h.release
	}
	switch {
	case !h.made && proof != nil:
		s.found(neverGranted, h, nil, proof)
		return
	case !h.made:
		return
	case h.asked >= h.got:
		s.found(notYetAsked, h, nil, h.proof)
		return
	}
	if h.release != nil {
		h.loss, h.free = eventPos(h.release.call), eventPos(h.release.call)
		if h.confirmed >= h.release.doneBy() {
			s.found(releasedBefore, h, nil, h.last)
			return
		}
	}
	h.loss, h.free = max(h.loss, h.confirmed), max(h.free, h.confirmed)
	h.sound = true
}

// told checks that a "not held" was no lie.
func (s *sweep) told(c *claim) {
	if c.act != notHeld {
		return
	}
	if h := &c.grant.hold; h.sound && c.call >= h.got && h.loss >= c.ret {
		s.found(toldLost, h, nil, c.operation)
	}
}

// readNobody checks the reads that found no holder: each needs a position within
// itself at which no grant surely holds. A lock-delay is no hindrance, and a
// grant without a surely held stretch can be placed around the read.
func (s *sweep) readNobody(l *lease) {
	if len(l.free) == 0 {
		return
	}
	var held []*hold
	for _, g := range l.batch.grants {
		if h := &g.hold; h.sound && h.loss > h.got {
			held = append(held, h)
		}
	}
	all := newRow(held, func(h *hold) pos { return h.loss })
	for c := range l.claims(l.counts) {
		if c.act != nobody {
			continue
		}
		if p, by := all.skip(c.lock, c.call); p >= c.ret {
			s.found(foundNobody, by, nil, c.operation)
		}
	}
}

// exclude checks the holds of each lock against one another: no grant was made inside
// the core of another, and every grant without a core finds a point outside all cores.
func (s *sweep) exclude(l *lease) {
	var points, tokens []*hold
	cores := make([]*hold, 0, len(l.batch.grants))
	for _, g := range l.batch.grants {
		h := &g.hold
		if !h.sound {
			continue
		}
		if h.core() {
			cores = append(cores, h)
		} else {
			points = append(points, h)
		}
		if h.token != 0 {
			tokens = append(tokens, h)
		}
	}
	end := func(h *hold) pos { return h.free }
	var writers row
	if l.capacities != nil {
		blockWriters, blockReaders := s.excludeShared(l.Record, cores)
		s.cores, writers = newRow(blockWriters, end), newRow(blockReaders, end)
	} else {
		s.cores = newRow(cores, end)
		for i, h := range cores {
			if i > 0 && cores[i-1].lock == h.lock && s.cores.furthest[i-1].free >= h.got {
				s.found(grantedTwice, s.cores.furthest[i-1], h, h.proof)
			}
		}
	}
	for _, h := range points {
		if s.broken[h.lock] {
			continue // cores that overlap leave no gaps to look for
		}
		blocked := &s.cores
		if h.grant.reader {
			blocked = &writers
		}
		if p, by := blocked.skip(h.lock, max(h.asked, h.free)); p >= h.got {
			s.found(grantedWhileHeld, h, by, h.proof)
		}
	}
	s.order(tokens)
}
