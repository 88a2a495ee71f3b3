package check

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"locksim/history"
)

// spell is the time for which one client waited for a lock.
type spell struct {
	lock     int32
	from, to time.Duration
}

// notable is the least time for which a lock must be free while somebody waits for it.
const notable = time.Second

// idle is the longest notable time for which nobody believed to have a lock that somebody waited for.
func (j *judge) idle() Gap {
	waits := j.spells
	if len(waits) == 0 {
		return Gap{}
	}
	slices.SortFunc(waits, func(a, b spell) int { return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.to, b.to)) })
	earliest := earliestStarts(waits)
	best := Gap{To: notable - 1}
	var after *belief                            // the one that had ended when that began; nil for none
	last := make([]*belief, len(j.locks))        // by lock: the one that lasted longest so far
	free := func(lock int32, to time.Duration) { // looks at the time until then for which it was free
		from, before := time.Duration(0), last[lock]
		if before != nil {
			from = j.left(before)
		}
		if to-from <= best.To-best.From {
			return
		}
		first := sort.Search(len(waits), func(i int) bool { return waits[i].lock > lock || waits[i].lock == lock && waits[i].to > from })
		for i, w := range waits[first:] {
			if w.lock != lock || to-max(from, earliest[first+i]) <= best.To-best.From {
				break // No later wait covers more of the gap.
			}
			if since, until := max(from, w.from), min(to, w.to); until-since > best.To-best.From {
				best, after = Gap{Lock: j.locks[lock], From: since, To: until}, before
			}
		}
	}
	for _, b := range j.beliefs {
		free(b.lock, j.from(b))
		if before := last[b.lock]; before == nil || j.left(before) < j.left(b) {
			last[b.lock] = b
		}
	}
	for lock := range j.locks {
		free(int32(lock), j.end)
	}
	if best.Lock == "" {
		return Gap{}
	}
	if c, ok := j.expiredOrphan(&best); ok {
		best.Charge = c
	} else if after != nil {
		best.Charge = j.whyIdle(after, best.From)
	}
	return best
}

// earliestStarts returns, for each wait, the earliest start among it and the later ones of its lock.
func earliestStarts(waits []spell) []time.Duration {
	earliest := make([]time.Duration, len(waits))
	for i, w := range slices.Backward(waits) {
		earliest[i] = w.from
		if i+1 < len(waits) && waits[i+1].lock == w.lock {
			earliest[i] = min(w.from, earliest[i+1])
		}
	}
	return earliest
}

// left is when the client of b stopped believing in it, or was at its end.
func (r *Record) left(b *belief) time.Duration {
	if b.client.end != none {
		return min(r.to(b), r.at(b.client.end))
	}
	return r.to(b)
}

// whyIdle is why nobody got a lock at once when b had ended: its promise went further.
func (r *Record) whyIdle(b *belief, from time.Duration) Charge {
	var c Charge
	if b.doubt != none {
		c = c.and(happened(b.doubt))
	}
	o := b.grant.standing(r.events())
	if o == nil || b.grant.released || after(o.until, r.event(o.ret).Delay) <= from {
		return c
	}
	if end := b.grant.sessionEnd; end != none { // Its lease did not run its course.
		return c.and(happened(end))
	}
	return c.and(r.goodUntil(b.grant, after(o.until, r.event(o.ret).Delay)))
}

// losses are the locks that their clients lost, and the writes under a lock that were refused, in
// a run in which no fault struck anybody.
func (j *judge) losses() []Loss {
	if len(j.faults) > 0 {
		return nil
	}
	var list []Loss
	for _, b := range j.beliefs {
		if b.doubted(j.Record, history.DoubtLost) || b.doubted(j.Record, history.DoubtDeadline) {
			list = append(list, j.loss(b, b.doubt))
		}
	}
	for _, i := range j.deeds {
		e := j.event(i)
		if e.Kind != history.Write || e.Outcome != history.Refused || e.Grant == 0 {
			continue
		}
		for _, b := range j.grant(e.Grant).beliefs() {
			if j.from(b) <= e.At && e.At < j.to(b) {
				list = append(list, j.loss(b, i))
			}
		}
	}
	return list
}

// loss is what the client of b lost with event i.
func (j *judge) loss(b *belief, i int32) Loss {
	at := j.at(i)
	c := blame(Recipe, b.client.name, happened(i))
	if end := j.promiseEnd(b.grant); b.grant.granted() && end <= at {
		c = c.and(j.howEnded(b.grant, end))
	}
	j.sort(c.Facts)
	return Loss{Client: b.client.name, Lock: j.locks[b.lock], At: at, Charge: c}
}
