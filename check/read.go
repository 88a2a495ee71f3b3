package check

import (
	"cmp"
	"slices"

	"locksim/history"
)

// Read takes in h, whose events are in order of time.
func Read(h *history.History) *Record { return ReadSource(h) }

// ReadSource is [Read] for any source of events.
func ReadSource(source history.Source) *Record {
	r := newRecord()
	r.read(source)
	return r
}

func newRecord() *Record {
	return &Record{
		sparseGrants: map[int32]*grant{}, keyOf: map[keyName]*key{}, chainEnds: map[*grant]*grant{},
		pending: map[operationID]*operation{}, unreleased: map[holder]int32{},
	}
}

func (r *Record) read(source history.Source) {
	r.source, r.count = source, int32(source.Len())
	r.end, r.stopped = source.Ending()
	if r.count > maxPooledEvents {
		r.reserve()
	}
	for i := range r.count {
		r.take(i)
	}
	r.locks = r.lockNames.Names()
	for _, o := range r.operations {
		o.endGrant()
	}
	r.findSharedLocks()
	r.whose()
	for _, g := range r.grants {
		r.endSession(g)
	}
	for _, i := range r.deeds {
		r.givenUp(i)
	}
	r.split(batchSize)
	r.replace()
	if r.count > maxPooledEvents { // The record will not be reused.
		r.pending, r.unreleased, r.heldWith = nil, nil, nil
	}
}

// reserve sizes the lists for a long history, since growing them would allocate far more.
func (r *Record) reserve() {
	calls, beliefs := 0, 0
	for i := range r.count {
		switch r.kind(i) {
		case history.Believe:
			beliefs++
		case history.Call:
			calls++
		}
	}
	r.operations, r.beliefs = slices.Grow(r.operations, calls), slices.Grow(r.beliefs, beliefs)
	r.grants, r.denseGrants = slices.Grow(r.grants, calls), slices.Grow(r.denseGrants, calls+1)
}

// take takes in the event at position i.
func (r *Record) take(i int32) {
	switch r.kind(i) {
	case history.Call:
		r.called(i, r.event(i))
	case history.Return:
		r.returned(i, r.event(i))
	case history.Believe:
		r.believed(i, r.event(i))
	case history.Doubt:
		if b := r.grant(r.event(i).Grant).open(); b != nil {
			b.doubt = i
		}
	case history.Step, history.End:
		r.stepped(i, r.event(i))
	case history.Write, history.Effect, history.Violated:
		r.deeds = append(r.deeds, i)
	case history.Prolonged:
		r.deeds, r.keysChanged = append(r.deeds, i), true
	case history.Freed:
		r.ends, r.keysChanged = append(r.ends, i), true
		if r.event(i).Why == history.FreedDeleted {
			r.deeds = append(r.deeds, i)
		}
	case history.Strayed:
		r.strays = append(r.strays, i)
	case history.Fault, history.Heal:
		r.struck(i, r.event(i))
	case history.Elected:
		r.elections = append(r.elections, i)
	}
}

// operationID pairs a Return with its Call.
type operationID struct{ client, op int32 }

func (r *Record) called(i int32, e *history.Event) {
	c := r.client(e.Who)
	o := next(&r.operations)
	*o = operation{
		verb: e.Verb, outcome: history.Unknown, call: i, ret: none, decision: none,
		lock: r.lockNames.Add(e.Lock), client: c, acted: c.acted,
	}
	r.pending[operationID{c.index, e.Op}] = o
	r.unknownTTL = r.unknownTTL || e.Why == history.AcquireUnknownTTL
	r.noteSharing(e)
	switch {
	case e.Grant > 0:
		o.grant = r.grant(e.Grant)
	case e.Verb != history.Read:
		o.grant = r.grant(-e.Op) // one without a number, or that never was
	default:
		return
	}
	o.grant.client = cmp.Or(o.grant.client, c)
	if e.Verb == history.Acquire {
		o.grant.client, o.grant.lock, o.grant.acquire = c, o.lock, o
	}
}

func (r *Record) returned(i int32, e *history.Event) {
	o := r.takePending(e)
	if o == nil {
		return // its Call is not in the history
	}
	o.ret, o.until, o.outcome = i, e.Until, cmp.Or(e.Outcome, o.outcome)
	if e.Decided > o.call && e.Decided < o.ret {
		o.decision = e.Decided
	}
	if o.verb == history.Read && e.Grant > 0 {
		o.grant = r.grant(e.Grant) // known only now
	}
	if o.verb == history.Acquire && e.Verb == history.Extend { // it held the lock already
		o.grant.acquire = nil
		o.verb, o.grant = e.Verb, r.grant(e.Grant)
	}
	r.noteSharing(e)
	r.goesBy(o, e)
	if o.grant == nil || o.outcome != history.OK {
		return
	}
	switch o.verb {
	case history.Acquire, history.Extend:
		o.grant.addConfirmed(o)
	case history.Release:
		o.grant.released = true
	}
}

// takePending returns the operation that the Return e completes, or nil.
func (r *Record) takePending(e *history.Event) *operation {
	client, _ := r.clientNames.Find(e.Who)
	id := operationID{client, e.Op}
	o := r.pending[id]
	delete(r.pending, id)
	if o != nil && o.ret == none {
		return o
	}
	// A history that was built by hand may reuse a number, or leave Who out of a Return.
	for _, o := range slices.Backward(r.operations) {
		if o.ret == none && r.event(o.call).Op == e.Op {
			return o
		}
	}
	return nil
}

// endGrant notes in the grant of o that o released it or was told of its loss, if it is the first.
func (o *operation) endGrant() {
	g, lost := o.grant, o.verb == history.Extend && o.outcome == history.NotHeld
	if g.granted() && !g.givenUp && o.client == g.client && o.call >= g.acquire.call && (lost || o.verb == history.Release) {
		g.givenUp = true
		if lost {
			g.toldGone = o.ret
		}
	}
	if g != nil && g.release == nil && o.verb == history.Release && (o.outcome == history.OK || o.outcome == history.Unknown) {
		g.release = o
	}
}

func (r *Record) believed(i int32, e *history.Event) {
	g, c := r.grant(e.Grant), r.client(e.Who)
	if g.open() != nil {
		return // it believes already
	}
	g.client = cmp.Or(g.client, c)
	b := next(&r.beliefs)
	*b = belief{client: c, lock: r.lockNames.Add(e.Lock), grant: g, began: i, doubt: none, previous: c.lastBelief}
	g.addBelief(b)
	c.lastBelief = int32(len(r.beliefs) - 1)
	r.noteSharing(e)
}

func (r *Record) stepped(i int32, e *history.Event) {
	c := r.client(e.Who)
	c.acted = i
	if e.Kind != history.End {
		return
	}
	c.end = i
	for e.Why == history.DoubtDeath && c.lastBelief != none {
		b := r.beliefs[c.lastBelief]
		if b.doubt == none {
			b.doubt = i
		}
		c.lastBelief = b.previous
	}
}

// client is the client called name, a new one where it is new.
func (r *Record) client(name string) *client {
	i := r.clientNames.Add(name)
	if int(i) == len(r.clients) {
		*next(&r.clients) = client{name: name, index: i, acted: none, end: none, lastBelief: none}
	}
	return r.clients[i]
}

// grant is the grant numbered n, a new one where it is new.
func (r *Record) grant(n int32) *grant {
	if g := r.grantOf(n); g != nil {
		return g
	}
	g := next(&r.grants)
	g.reset(n)
	if n < 0 || n > r.count {
		r.sparseGrants[n] = g
		return g
	}
	for len(r.denseGrants) <= int(n) {
		r.denseGrants = append(r.denseGrants, nil)
	}
	r.denseGrants[n] = g
	return g
}
