package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/walltime"
)

// A blind write replaces a value that its client has not read. Any order of such writes is a serial one, so without a known lock
// nothing tells whether they were meant to exclude each other.

// Unjudged returns the writes of a run that no check could find fault with. They are blind, and so they are in every copy.
func (r *Reference) Unjudged(log *evidence.Log) []outcome.Write {
	return slices.DeleteFunc(r.blindWrites(log), func(w outcome.Write) bool {
		isRepeated := !r.Spec.Finite() || r.blindInSeries[w.Request.Signature()]
		return !isRepeated || r.declaresWrite(w) || r.Spec.IsInBacklog(w.Request)
	})
}

// AreIncidental reports whether such writes of a solo run can hide neither a missed lock nor a wrong outcome. They come from one
// statement or command, and their values are compared. Its HTTP request also updates a lasting record atomically, and afterwards
// changes nothing that it has used before, as a release would.
func (r *Reference) AreIncidental(solo *evidence.Log, writes []outcome.Write) bool {
	trace, blind := r.Spec.Trace(solo), writes[0].Request
	o := trace.OperationOf(blind)
	if o == nil || o.Exchange == nil || !r.Spec.Finite() || blind != writes[len(writes)-1].Request || trace.HidesWorkOf(blind) {
		return false
	}
	used, expires := map[string]bool{}, map[string]bool{}
	for _, q := range solo.Requests {
		for _, e := range q.Effects {
			expires[e.Key] = expires[e.Key] || e.TTL > 0
			if q.Sent.Before(blind.Sent) {
				used[e.Key] = true
			} else if q != blind && e.Kind == evidence.Write && used[e.Key] {
				return false
			}
		}
	}
	return slices.ContainsFunc(r.writes(solo), func(w outcome.Write) bool {
		isUpdate := (w.Relative || w.Conditional) && !w.Appends && !walltime.Is(w.Value)
		return isUpdate && !expires[w.Key] && slices.Contains(o.Requests, w.Request)
	})
}

func (r *Reference) learnBlindWrites(serials []*evidence.Log) {
	r.blindInSeries = map[string]bool{}
	for _, log := range serials {
		for _, w := range r.blindWrites(log) {
			if q := w.Request; q.Client != log.Processes[0].Name && !r.blindInSeries[q.Signature()] {
				r.blindInSeries[q.Signature()] = !fillsOwnRecord(log, w)
			}
		}
	}
}

func (r *Reference) blindWrites(log *evidence.Log) []outcome.Write {
	type view struct{ client, key string }
	read, judged := map[view]bool{}, map[*evidence.Request]bool{}
	for _, q := range log.Requests {
		for _, e := range q.Effects {
			switch v := (view{q.Client, e.Key}); {
			case e.Kind == evidence.Read && !e.Blind:
				read[v] = true
			case e.Kind == evidence.Write:
				judged[q] = judged[q] || q.BasedOn(e) != nil || e.Queried && len(q.Seams) > 0 || e.Basis == nil && read[v]
				read[v] = read[v] || e.Conditional && e.IsExternal() // It has learned what the object is.
			}
		}
	}
	return slices.DeleteFunc(r.writes(log), func(w outcome.Write) bool {
		return w.Relative || w.Conditional || judged[w.Request] || isScratch(w)
	})
}

// fillsOwnRecord reports whether a write goes to a record that its client has created, and that no other changes. It is like an insert.
func fillsOwnRecord(log *evidence.Log, w outcome.Write) bool {
	isNew := false
	for _, q := range log.Requests {
		if q.Client != w.Request.Client && q.HasOn(func(key string) bool { return key == w.Key }, evidence.Write) {
			return false
		}
		isNew = isNew || slices.ContainsFunc(q.Changes, func(c evidence.Change) bool { return c.Key == w.Key && c.Old == nil })
	}
	return isNew
}

// isScratch reports whether a write sets a key that is gone again at the end of its request.
func isScratch(w outcome.Write) bool {
	for _, e := range slices.Backward(w.Request.Effects) {
		if e.Kind == evidence.Write && e.Key == w.Key {
			return e.Deletes && !w.Deletes
		}
	}
	return false
}
