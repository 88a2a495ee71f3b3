package explore

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

// soloOf returns the solo run that predicts the timing of a client.
func (s *subject) soloOf(client int) *run { return s.contenders[min(client, len(s.contenders))-1] }

// withRivals adds clients whose first request for a lock is sent at a given time.
func (s *subject) withRivals(c Case, lock string, arrival time.Duration) Case {
	c.Starts = slices.Clone(c.Starts)
	for i := range s.rivals {
		if s.tick > 0 { // A later start would not make the client come later.
			late := max(0, arrival-s.solo.lead(lock)) + time.Duration(i)*hop/10
			c.Lateness = append(slices.Clip(c.Lateness), Lateness{len(c.Starts), s.tick - hop, late + hop})
			c.Starts, c.Horizon = append(c.Starts, s.solo.source.Starts[0]), arrival+s.tail
			continue
		}
		lead := s.soloOf(len(c.Starts)).lead(lock)
		start := max(0, arrival-lead)
		if s.comesAfterHolder(start, arrival) {
			start += s.headStart
		}
		c.Starts = append(c.Starts, start+time.Duration(i)*hop/10)
		// A periodic program gets a second try.
		c.Horizon = arrival + lead - s.headway + s.tail
	}
	return c
}

// arrivalOffset lets a rival that follows a fault arrive at the same instant as one that meets the holder's next
// request. Where runs share their boots, they then also share the rival's way to the lock.
func (s *subject) arrivalOffset() time.Duration {
	if s.sharesBoots() {
		return contentionOffset
	}
	return 0
}

// comesAfterHolder reports whether c1 has been at the lock when a rival sets out, so that the rival has its head start.
func (s *subject) comesAfterHolder(start, arrival time.Duration) bool {
	if s.sharesBoots() { // It has booted long before.
		return arrival > s.solo.lead("")+s.headStart
	}
	return start+s.headStart > s.solo.lead("")
}

// measureHeadStart finds how much sooner a rival asks for the lock once c1 has been there, and has
// loaded the scripts or filled the caches. The experiments have a margin for up to two hops.
func (d *discovery) measureHeadStart() {
	hold := d.solo.Holds[0]
	if d.tick > 0 || len(hold.Claims) == 0 {
		return
	}
	lead := d.contenders[0].lead(hold.Lock)
	arrival := hold.From.At + hop + lead - d.headway
	c := d.solo.source.with(firstGrant.Do(fault.Kill("c1")))
	c.Starts, c.Horizon = []time.Duration{c.Starts[0], arrival - lead}, arrival
	r := d.simulate(&d.Target, c, maxEvents)
	asks := func(q *evidence.Request) bool { return q.Client == clientName(1) && hold.Concerns(q) }
	// A look at the key well before the acquire is not the arrival.
	usual := slices.IndexFunc(d.contenders[0].Requests, asks)
	if i := slices.IndexFunc(r.Requests, asks); i >= 0 && usual >= 0 {
		if gain := c.Starts[1] + d.contenders[0].Requests[usual].Sent.At - r.Requests[i].Sent.At; gain > 2*hop {
			d.headStart = gain
		}
	}
}

// compete lets rivals arrive without any fault.
func (w *worker) compete(lock string, arrival time.Duration) {
	c := w.withRivals(w.solo.source, lock, arrival)
	if h, _ := w.solo.exposure("c1"); h != nil && h.To.Happened() {
		c.Horizon = max(c.Horizon, h.To.At+time.Second)
	}
	r := w.try(c)
	r.contended = len(r.Overlaps()) > 0 || slices.ContainsFunc(r.Holds, func(h *evidence.Hold) bool {
		return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
			arrived := cmp.Or(q.Blocked, q.Executed)
			return q.Client != h.Client && h.Concerns(q) && h.Attempted.Before(arrived) && arrived.Happened() && !h.Done.Before(arrived)
		})
	})
	w.reorderWrites(r)
}

// disturb runs a case whose fault at a point lasts for duration, with rivals
// that arrive right after it has begun.
func (w *worker) disturb(at point, c Case, duration time.Duration) *run {
	contested := c
	if contested.Horizon = at.moment.At + w.tail; !at.waiting {
		contested = w.withRivals(c, at.lock, at.moment.At+2*hop+w.arrivalOffset())
	}
	contested.Horizon += duration
	r := w.try(contested)
	r.contended = r.rivalActive(at.client, at.moment.At, r.End)
	w.exploit(r, c, at.client)
	return r
}

// terminate sends SIGTERM at a point. If the kernel ends the process, it does so again for a
// program that may be PID 1 and would survive.
func (w *worker) terminate(at point) {
	r := w.disturb(at, at.with(fault.Sigterm(at.client)), 0)
	if !w.Program.Init && slices.ContainsFunc(r.Processes, func(p *evidence.Process) bool { return p.Exit.Signalled }) {
		w.disturb(at, at.with(fault.SigtermAsPID1(at.client)), 0)
	}
}

// exploit makes the most of a run, whose case without the rivals is alone. If
// the subject was left without its claim and no rival happened to come, it runs
// the case again with rivals that come just then.
func (w *worker) exploit(r *run, alone Case, subject string) {
	if h, from := r.exposure(subject); h != nil && len(r.Overlaps()) == 0 {
		c := w.withRivals(alone, h.Lock, from+2*hop)
		c.Horizon = max(c.Horizon, r.source.Horizon)
		r = w.try(c)
		r.contended = r.rivalActive(subject, from, r.End)
	}
	w.reorderWrites(r)
}

// reorderWrites follows up a run with two holders and intact data. Both copies
// work equally long, so the earlier holder writes first, unless its write is a
// little slower than usual.
func (w *worker) reorderWrites(r *run) {
	overlaps := r.Overlaps()
	if r.harms.Damaged() || len(overlaps) == 0 || r.untested() != "" {
		return
	}
	newer := r.Writes(overlaps[0].Later)
	for _, write := range slices.Backward(r.Writes(overlaps[0].Earlier)) {
		if len(newer) == 0 {
			return
		}
		if delay := newer[0].Executed.At - write.Executed.At + hop; 0 < delay && delay <= 2*shortPause {
			reordered := w.try(before(r, write).with(fault.Delay(write.Client, write.Server, delay)))
			reordered.contended, reordered.followsBug = r.contended, !r.isLimit()
			return
		}
	}
}

// kill kills the client at a point. Rivals arrive when its lock should be free.
func (w *worker) kill(at point) {
	c, free := at.with(fault.Kill(at.client)), at.expiry()
	if w.sessionLock {
		free = at.moment.At
	} else if free == history.Forever {
		free = at.moment.At + judge.Eternity + w.soloOf(1).lead(at.lock) // A rival may look at the key well before it acquires.
		c = c.idling(at.client, at.moment.At+w.lease+w.tail, at.moment.At+judge.Eternity)
	}
	r := w.try(w.withRivals(c, at.lock, free+2*hop))
	r.contended = r.rivalActive(at.client, at.moment.At, r.End)
	comesTooSoon := w.consensus && free == at.moment.At // The session may have a place in a queue, which is no claim yet.
	if next := r.firstHold(func(h *evidence.Hold) bool { return h.From.At > at.moment.At }); next != nil {
		w.result.Recovery = max(w.result.Recovery, min(free-at.moment.At, w.lease))
		if next.Traits().Expiry == evidence.ObservedTTL && len(r.source.Faults) == 1 { // The rival's wait begins only when it arrives.
			w.result.Recovery = max(w.result.Recovery, next.From.At-free)
		}
	} else if r.contended && !at.waiting && len(r.source.Faults) == 1 && !comesTooSoon {
		w.result.Stuck = true
	}
}

// outlast holds up a client or its request at a point until a rival has the
// lock. It chooses the action's duration. The delay ends once
// early in the rival's hold, and once just after the rival's first write.
func (w *worker) outlast(at point, action fault.Action) {
	arrival := at.expiry()
	if arrival == history.Forever && w.sessionLock {
		arrival = at.moment.At + longOutage // The server may end an idle session.
	} else if arrival == history.Forever {
		arrival = at.moment.At + w.lease
	}
	arrival += 2 * hop
	until := func(wake time.Duration) (*run, *evidence.Hold) {
		c := w.withRivals(at.with(action.For(max(hop, wake-at.moment.At))), at.lock, arrival)
		c.Horizon = max(c.Horizon, wake+w.tail)
		r := w.try(c)
		r.contended = r.rivalActive(at.client, arrival-hop, wake)
		return r, r.firstHold(func(h *evidence.Hold) bool {
			return h.Client != at.client && h.From.At <= wake && r.HeldUntil(h) >= arrival && (at.lock == "" || evidence.Family(h.Lock) == evidence.Family(at.lock))
		})
	}
	early := func(r *run, h *evidence.Hold) time.Duration {
		return h.From.At + min((r.HeldUntil(h)-h.From.At)/4, w.lease/8, 100*hop)
	}

	model := w.soloOf(len(at.scene.source.Starts))
	wake := arrival
	if h := model.holdOf(at.lock); h != nil {
		wake += early(model, h) - model.lead(at.lock)
	}
	r, rival := until(wake)
	holding := at.expiry() > at.moment.At
	if rival == nil && (holding || len(at.scene.Faults) > 0) { // The rival is slower than predicted.
		wake += model.lead(at.lock) + w.tail
		r, rival = until(wake)
	}
	if rival == nil {
		return
	}
	if wake >= r.HeldUntil(rival) || wake > early(r, rival)+shortPause {
		// Half a hop earlier, the client's request gets ahead of an immediate release.
		until(early(r, rival) - hop/2)
	}
	if rival.Shared && holding { // It writes under a later hold, if at all.
		r, _ = until(wake + w.tail)
		rival = cmp.Or(r.firstHold(func(h *evidence.Hold) bool { return h.Client == rival.Client && !h.Shared }), rival)
	}
	if at.checksLock() && action.Mode == fault.GC && action.Kind == fault.KindPause && rival.To.Happened() {
		until(rival.To.At + 5*hop) // The lock is free again, so the client may take it and notice nothing.
	}
	if writes := r.Writes(rival); len(writes) > 0 && holding && !r.harms.Damaged() && at.request.Phase != evidence.Releasing {
		until(writes[0].Sent.At + hop/2)
		// A store may guard one write and not the next.
		if same := slices.IndexFunc(writes, func(q *evidence.Request) bool { return q.Signature() == at.request.Signature() }); same > 0 {
			until(writes[same].Sent.At + hop/2)
		}
		// The store may have refused the stale write only because the rival had already left.
		if places := around(r, writes[0]); r.RejectedStaleWrite() {
			pause := fault.Pause(rival.Client, fault.GC, min(shortPause, w.lease/10))
			w.try(places[len(places)-1].with(pause)).contended = r.contended
		}
	}
}
