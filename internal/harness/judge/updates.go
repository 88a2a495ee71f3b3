package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// LostUpdate is a write that replaces a change which its actor has not seen.
type LostUpdate struct {
	Write
	// Read is where the actor last saw the value.
	Read *evidence.Request
	// Missed is the change, or nil if only the server knows it.
	Missed *evidence.Request
	// Computed means that the value is known to depend on the read. Otherwise the actor may only
	// have looked, and the last writer may rightly win.
	Computed bool
	// Proven means that the stored value itself shows it.
	Proven bool
	// Protected means that the lock is meant to protect the value.
	Protected bool
	// OtherKey means that the two writers have each held a lock, but not the same.
	OtherKey bool
	// ReadEarly means that the writer had the lock for the write, and not for the read.
	ReadEarly bool
}

// learnDependence finds the origins whose n-th write by one copy differs between runs, although
// time and chance are masked. What differs then is the data that the copy found. It is not the key's own
// if that was absent both times, as when a cache is filled.
func (r *Reference) learnDependence(logs []*evidence.Log) {
	type turn struct {
		client, origin string
		n              int
	}
	r.dependent = map[string]bool{}
	type stored struct {
		value string
		fills bool
	}
	values := map[turn]stored{}
	for _, log := range logs {
		counts, fills := map[turn]int{}, fillsOf(log)
		for _, w := range r.writes(log) {
			t := turn{client: w.Request.Client, origin: w.origin()}
			counts[t]++
			t.n = counts[t]
			now := stored{r.masks.apply(w, valuePart), fills[w.Request]}
			if before, seen := values[t]; seen && before.value != now.value && !(before.fills && now.fills) {
				r.dependent[t.origin] = true
			}
			values[t] = now
		}
	}
}

// fillsOf returns the requests that write only to keys which their client has just found absent.
func fillsOf(log *evidence.Log) map[*evidence.Request]bool {
	fills, absent := map[*evidence.Request]bool{}, map[[2]string]bool{}
	for _, q := range log.Requests {
		writes := q.Has(evidence.Write)
		fills[q] = writes && !slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Write && !absent[[2]string{q.Client, e.Key}]
		})
		for _, e := range q.Effects {
			absent[[2]string{q.Client, e.Key}] = e.Absent && !writes
		}
	}
	return fills
}

// access is a read or a write of a key.
type access = Write

// lostUpdates returns the lost updates of a run.
func (r *Reference) lostUpdates(log *evidence.Log) []LostUpdate {
	var candidates []Write
	byKey := map[[2]string][]access{}
	for _, w := range r.writes(log) {
		if !w.Relative && !w.Appends && (w.Basis != nil || !w.Conditional) {
			candidates, byKey[[2]string{w.Request.Service, w.Key}] = append(candidates, w), nil
		}
	}
	for _, q := range log.Requests {
		for _, e := range q.Effects {
			id := [2]string{q.Service, e.Key}
			// What a script reads on its way to a write does not reach the client.
			shown := e.Kind == evidence.Read && !e.Blind && !q.Has(evidence.Write)
			if accesses, wanted := byKey[id]; wanted && (shown || e.Kind == evidence.Write) {
				byKey[id] = append(accesses, access{e, q})
			}
		}
	}
	for _, accesses := range byKey {
		slices.SortStableFunc(accesses, func(a, b access) int { return a.Request.Executed.Seq - b.Request.Executed.Seq })
	}
	lost := r.outdatedValues(log)
	for _, w := range candidates {
		if slices.ContainsFunc(lost, func(u LostUpdate) bool { return u.Proven && u.Request == w.Request && u.Key == w.Key }) {
			continue
		}
		u := LostUpdate{Write: w, Computed: r.dependent[w.origin()]}
		u.Read, u.Missed = lastReadAndChange(log, byKey[[2]string{w.Request.Service, w.Key}], w)
		switch {
		case w.Basis == nil:
		case w.Basis.Outdated && w.Request.BasedOn(w.Effect) != nil: // The server has compared the values.
			u.Read, u.Computed = w.Basis.Read, true
			lost = append(lost, u)
			continue
		case w.Conditional || w.Basis.Read == nil || u.Missed == nil || u.Missed.Client != w.Request.Client:
			continue // The server tells clients apart, but not the actors of one.
		}
		if u.Read != nil && u.Missed != nil {
			lost = append(lost, u)
		}
	}
	return lost
}

// sameActor reports whether a request comes from the very thread of an earlier one. On an event loop,
// that is whatever descends from it.
func sameActor(log *evidence.Log, later, earlier *evidence.Request) bool {
	return later.Caller.Thread == earlier.Caller.Thread && log.Continues(later, earlier)
}

// lookback is how many accesses to a key are searched for the read behind a write.
const lookback = 256

// lastReadAndChange returns the request with which the actor of a write last read the value, and the
// last change by another actor that it has neither read nor replaced since. Each may be nil.
func lastReadAndChange(log *evidence.Log, accesses []access, w Write) (read, missed *evidence.Request) {
	end, _ := slices.BinarySearchFunc(accesses, w.Request.Executed.Seq, func(a access, seq int) int { return a.Request.Executed.Seq - seq })
	nearby := accesses[max(0, end-lookback):min(len(accesses), end+lookback)]
	// A read by another actor of the process was made for the writer, unless that actor writes too.
	readsForItself := func(q *evidence.Request) bool {
		return slices.ContainsFunc(nearby, func(a access) bool {
			return a.Kind == evidence.Write && a.Request != w.Request && q.Sent.Before(a.Request.Sent) && sameActor(log, a.Request, q)
		})
	}
	replaced := false
	for _, a := range slices.Backward(accesses[max(0, end-lookback):end]) {
		switch q := a.Request; {
		case a.Field != "" && w.Field != "" && a.Field != w.Field:
		case a.Kind == evidence.Read:
			if q.Received.Before(w.Request.Sent) && (sameActor(log, w.Request, q) || q.Client == w.Request.Client && !readsForItself(q)) {
				return q, missed
			}
		case sameActor(log, w.Request, q):
			replaced = replaced || !a.Relative
		case missed == nil && !replaced:
			missed = q
		}
	}
	return nil, missed
}

// place is where a value is stored, with the varying words of its name masked.
type place struct{ key, field string }

// placeState is what a run has done to a place.
type placeState struct {
	value  string
	writes int
	last   Write
}

// placeHistory is what the samples have done to a place.
type placeHistory struct {
	// alone and inSeries are the most writes by one copy, and by two in series.
	alone, inSeries int
	values          []string
}

// finalState returns the places that keep their value after a run, in the order of their first write.
func (r *Reference) finalState(log *evidence.Log) ([]place, map[place]placeState) {
	expires := map[string]bool{}
	for _, q := range log.Requests {
		for _, e := range q.Effects {
			if e.Kind == evidence.Grant || e.Kind == evidence.Renew {
				expires[e.Key] = e.TTL > 0
			}
		}
	}
	var order []place
	states := map[place]placeState{}
	for _, w := range r.writes(log) {
		if w.Appends || expires[w.Key] {
			continue
		}
		p := place{r.masks.apply(w, keyPart), r.masks.apply(w, fieldPart)}
		if states[p].writes == 0 {
			order = append(order, p)
		}
		states[p] = placeState{value: anonymous(r.masks.apply(w, valuePart), w.Request.Client), writes: states[p].writes + 1, last: w}
	}
	return order, states
}

func (r *Reference) learnPlaces(s Samples) {
	r.places = map[place]placeHistory{}
	for i, log := range slices.Concat(s.Solo, s.Serial) {
		_, states := r.finalState(log)
		for p, state := range states {
			h := r.places[p]
			if i < len(s.Solo) {
				h.alone = max(h.alone, state.writes)
			} else {
				h.inSeries = max(h.inSeries, state.writes)
			}
			h.values = append(h.values, state.value)
			r.places[p] = h
		}
	}
}

// ExtraWrite is the last write to a value that a second copy leaves alone if it runs after the first.
type ExtraWrite struct {
	Write
	// Writes is how often the value was written, and Expected the most in any serial run.
	Writes, Expected int
}

// extraWrites returns the values that a finished run has written more often than any serial run,
// with a result that none of those has.
func (r *Reference) extraWrites(log *evidence.Log) []ExtraWrite {
	if !r.finite {
		return nil
	}
	var extra []ExtraWrite
	order, states := r.finalState(log)
	for _, p := range order {
		h, state := r.places[p], states[p]
		settles := h.inSeries > 0 && h.inSeries <= h.alone
		if settles && state.writes > h.alone && !slices.Contains(h.values, state.value) && wroteSeveral(r.writes(log), state.last) {
			extra = append(extra, ExtraWrite{state.last, state.writes, h.alone})
		}
	}
	return extra
}

// wroteSeveral reports whether another copy has made the same kind of write. One copy that writes
// more often when it meets contention, as to a counter of attempts, has duplicated no work.
func wroteSeveral(writes []Write, w Write) bool {
	return slices.ContainsFunc(writes, func(other Write) bool {
		return other.Request.Client != w.Request.Client && other.origin() == w.origin()
	})
}
