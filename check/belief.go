package check

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
)

// edge is where a belief begins or ends.
type edge struct {
	at   time.Duration
	lock int32
	// belief is an index into Record.beliefs. Of its two edges, the earlier one begins it.
	belief int32
}

// If holders never release, each window lists one more than the last, which takes quadratic space.
// After maxListedBeliefs, windows with more than maxCrowd holders are therefore merged and name only
// some of them. The status and the total stay exact.
const (
	maxListedBeliefs = 100_000
	maxCrowd         = 8
)

// belief is the verdict on the clients: all edges of one instant are taken together, and
// between two instants the distinct believers are counted.
func (j *judge) belief() Belief {
	v := Belief{Status: None, Windows: []Window{}}
	if len(j.operations)+len(j.beliefs) == 0 {
		return v
	}
	edges := j.edges()
	open := &j.believers
	open.reset(j.Record)
	var among [][]*belief // by window: those that stand when it begins
	listed := 0
	for i := 0; i < len(edges); {
		lock, at := edges[i].lock, edges[i].at
		for ; i < len(edges) && edges[i].lock == lock && edges[i].at == at; i++ {
			if j.from(j.beliefs[edges[i].belief]) == at {
				open.add(edges[i].belief)
			} else {
				open.remove(edges[i].belief)
			}
		}
		if !open.exceed(j.capacity(lock)) {
			continue
		}
		// Some belief is open, so there is another edge of this lock.
		w, limit := Window{Lock: j.locks[lock], From: at, To: edges[i].at}, open.count
		if listed > maxListedBeliefs {
			limit = maxCrowd
		}
		last := v.adjoining(&w)
		if last != nil && open.count > limit {
			last.To = w.To
			continue
		}
		beliefs := open.list(limit)
		listed += len(beliefs)
		if w.Holders = clientNames(beliefs); last != nil && slices.Equal(last.Holders, w.Holders) {
			last.To = w.To
			continue
		}
		v.Windows, among = appendDoubling(v.Windows, w), appendDoubling(among, beliefs)
	}
	for i := range v.Windows {
		w := &v.Windows[i]
		v.Total += w.To - w.From
		w.Charge = j.overlap(w, among[i])
		j.sort(w.Facts)
	}
	if len(v.Windows) > 0 {
		v.Status = Overlapping
		return v
	}
	v.Status = j.undecided(Exclusive)
	return v
}

// edges are those of all beliefs, by lock and instant, then in the order in which those began.
func (r *Record) edges() []edge {
	edges := make([]edge, 0, 2*len(r.beliefs))
	var lastEnds []int32
	for i, b := range r.beliefs {
		switch from, to := r.from(b), r.to(b); {
		case from >= to: // Intervals are half-open, so this one is empty.
		case to == r.end && len(r.locks) == 1: // Its end belongs last, and sorted input takes linear time.
			edges, lastEnds = append(edges, edge{from, b.lock, int32(i)}), appendDoubling(lastEnds, int32(i))
		default:
			edges = append(edges, edge{from, b.lock, int32(i)}, edge{to, b.lock, int32(i)})
		}
	}
	for _, i := range lastEnds {
		edges = append(edges, edge{r.end, r.beliefs[i].lock, i})
	}
	slices.SortFunc(edges, func(a, b edge) int {
		return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.at, b.at), cmp.Compare(a.belief, b.belief))
	})
	return edges
}

// adjoining returns the last window if w continues it, or nil.
func (v *Belief) adjoining(w *Window) *Window {
	if n := len(v.Windows); n > 0 && v.Windows[n-1].Lock == w.Lock && v.Windows[n-1].To == w.From {
		return &v.Windows[n-1]
	}
	return nil
}

// overlap is the charge for those who believed in w, by the beliefs among which those that make it
// are: the service broke its word between two of them, or one went on believing after its promise
// was over. What was promised when w had begun is no cause of it.
func (j *judge) overlap(w *Window, among []*belief) Charge {
	var stale *belief
	var ended time.Duration
	began := int32(j.instantNear(among[len(among)-1].began, w.From+1) / 2)
	for i, b := range among {
		if j.to(b) < w.To {
			continue
		}
		for _, other := range among[max(i+1, len(among)-maxSuspects):] { // In a crowd, try only the newest.
			if len(j.disputes) > 0 && other.client != b.client && w.To <= j.to(other) {
				if d, ok := j.dispute(b.grant, other.grant); ok && d.at <= w.From {
					return d.Charge
				}
			}
		}
		if end := min(j.promiseEnd(b.grant), b.grant.since(began).promisedUntil(began)); end < j.to(b) && (stale == nil || end < ended) {
			stale, ended = b, end
		}
	}
	if stale == nil { // told of a promise that was over by the service's own record
		c := blame(Service, "")
		for _, b := range among {
			if b.grant.granted() {
				c = c.and(happened(b.grant.acquire.ret))
			}
		}
		return c
	}
	return j.believedTooLong(stale, ended, w.From)
}

// promiseEnd is the instant at which the promise of g ended: what it was last promised, or an earlier
// release, whatever came of that. What its client was told of another's key is no promise, nor is
// anything after a refusal. Where its client got the lock again before, it is the end of that.
func (r *Record) promiseEnd(g *grant) time.Duration { return r.ownEnd(r.lastInChain(g)) }

// ownEnd is the instant at which the promise of g alone ended.
func (r *Record) ownEnd(g *grant) time.Duration {
	if g == nil || g.acquire == nil || g.acquire.outcome == history.Refused {
		return 0
	}
	end := history.Forever
	if g.release != nil {
		end = r.at(g.release.call)
	}
	if g.sessionEnd != none {
		end = min(end, r.at(g.sessionEnd))
	}
	if g.deleted != none {
		end = min(end, r.at(g.deleted))
	}
	for _, o := range slices.Backward(g.confirmed()) {
		if r.touched(g, o) == none {
			return min(o.until, end)
		}
	}
	return 0
}

// howEnded is the fact of how the promise of g came to its end at an instant: with its
// session, when its client released it or deleted its key, or by itself.
func (r *Record) howEnded(g *grant, at time.Duration) Fact {
	if last := r.lastInChain(g); last != g && r.ownEnd(g) != at && r.ownEnd(last) == at {
		g = last
	}
	for g.next != nil && r.ownEnd(g) != at && r.at(g.next.acquire.call) <= at {
		g = g.next
	}
	switch {
	case g.endedWithSession(r, at):
		return happened(g.sessionEnd)
	case g.release != nil && r.at(g.release.call) == at:
		return happened(g.release.call)
	case g.deleted != none && r.at(g.deleted) == at:
		return happened(g.deleted)
	}
	f := r.goodUntil(g, at)
	f.Is = Expires
	return f
}

// endedWithSession reports whether the promise of g ended at an instant with its session.
func (g *grant) endedWithSession(r *Record, at time.Duration) bool {
	return g.sessionEnd != none && r.at(g.sessionEnd) == at
}

// believedTooLong is the charge against the holder that believed in b after its
// promise had ended: what kept it from noticing, or that it had no way to.
func (r *Record) believedTooLong(b *belief, ended, at time.Duration) Charge {
	g, thought := b.grant, Fact{Is: Thinks, Event: b.began, At: r.to(b)}
	if !g.granted() {
		c := blame(Recipe, b.client.name)
		if g.acquire != nil && g.acquire.ret != none {
			c = c.and(happened(g.acquire.ret))
		}
		return c.and(thought)
	}
	if r.from(b) >= ended {
		return r.gotLate(g, ended)
	}
	if c, ok := r.extendedOthersKey(g, r.until(r.to(b)+1)); ok { // An owner check would have stopped it.
		return c.and(r.howEnded(g, ended), thought)
	}
	c := r.wentOn(g, ended, r.hindrance(g, at)) // if not when the term ended, then when it mattered
	told := r.toldGone(g)
	switch {
	case told != none && r.at(told) < r.to(b):
		return c.and(happened(told), thought)
	case c.Blame == Holder:
		return c.and(thought)
	case b.doubted(r, history.DoubtDeadline) || b.doubted(r, history.DoubtLost):
		return c.and(happened(b.doubt)) // it noticed, too late
	case g.endedWithSession(r, ended):
		return c.and(Fact{Is: NotNotified, Event: g.sessionEnd}, thought)
	}
	return c.and(Fact{Is: NoDeadline, Event: b.began}, thought)
}

// toldGone is the first event with which the client of g, which had not released it, was told that it
// does not hold it; or none.
func (r *Record) toldGone(g *grant) int32 {
	if g == nil {
		return none
	}
	return g.toldGone
}

// wentOn is the charge against the client of g for going on after its promise had ended: against
// the holder if something kept it from noticing then, or later, and else against the recipe.
func (r *Record) wentOn(g *grant, ended time.Duration, later int32) Charge {
	over := r.howEnded(g, ended)
	if then := r.hindrance(g, ended); then != none {
		return blame(Holder, g.client.name, happened(then), over)
	}
	if later != none {
		return blame(Holder, g.client.name, over, happened(later))
	}
	return blame(Recipe, g.client.name, over)
}

// gotLate is the charge against the recipe of a client that took a lock whose term was over: it did
// not measure how long it took to get it, or by a clock that did not tell.
func (r *Record) gotLate(g *grant, ended time.Duration) Charge {
	got := happened(g.acquire.ret)
	if g.endedWithSession(r, ended) {
		return blame(Recipe, g.client.name, happened(g.sessionEnd), got)
	}
	if c, ok := r.gotExpiredKey(g); ok {
		return c
	}
	c := blame(Recipe, g.client.name)
	if hindrance := r.hindrance(g, ended); hindrance != none {
		c = c.and(happened(hindrance))
	}
	why := Fact{Is: NotMeasured, Event: g.acquire.ret, At: ended}
	if g.hadDeadline(r) {
		why.Is = NotShown
	}
	return c.and(got, why)
}

// hindrance is what kept the client of g from noticing an instant: a pause over it, or,
// where it went by a deadline of its own, a clock that was behind; or none.
func (r *Record) hindrance(g *grant, t time.Duration) int32 {
	if pause := r.pausedAt(g.client.name, t); pause != none {
		return pause
	}
	if last := g.standing(r.events()); last != nil && g.hadDeadline(r) {
		return r.clockFault(g.client.name, -1, last.call, r.until(t+1))
	}
	return none
}

// hadDeadline reports whether the client of g ended its belief in it by a deadline of its own.
func (g *grant) hadDeadline(r *Record) bool {
	last := g.lastBelief()
	return last != nil && last.doubted(r, history.DoubtDeadline)
}

// doubted reports whether b ended for a reason.
func (b *belief) doubted(r *Record, why string) bool {
	return b.doubt != none && r.event(b.doubt).Why == why
}
