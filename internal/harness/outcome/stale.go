package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A run without a cycle of conflicts is serializable whatever the data. One with a cycle may have a serial outcome only
// by luck: two buyers who both see a stock of 10 do no harm.

// StaleCheck is a read that may miss a rival's change, although that comes before the reader's next change of protected data
// takes effect. The rival cannot be taken to come wholly after the reader.
type StaleCheck struct {
	*evidence.Request
	Staleness Staleness
	// Record is the key that it has read and the rival has changed, or "" if it has missed a new one.
	Record string
}

// Staleness says how sure it is that an operation has acted on an outdated read.
type Staleness int

const (
	// PossiblyStale is a read of which nothing shows what it has seen, or whether it decides anything.
	PossiblyStale Staleness = iota
	// LikelyStale has missed the change, but another line or the server may check again. Only a run at the limit shows that.
	LikelyStale
	// SurelyStale only reads, ends before the change, and is not repeated before the write.
	SurelyStale
)

// StaleChecks returns those of a run that have at least some staleness.
func (t *Trace) StaleChecks(least Staleness) (stale []StaleCheck) {
	if t.hasRequestAside() {
		return t.widened().StaleChecks(least)
	}
	byOperation := map[*Operation][]Access{}
	for _, a := range t.accesses() {
		if a.Operation != nil && slices.ContainsFunc(t.spec.placesOf(a), t.spec.mayDecide) && !a.ofQueue && !a.Operation.sharesProcess {
			byOperation[a.Operation] = addAccess(byOperation[a.Operation], a)
		}
	}
	for _, o := range t.Operations {
		for _, rival := range t.Operations {
			if o.overlaps(rival) {
				stale = append(stale, t.spec.staleChecks(byOperation[o], byOperation[rival])...)
			}
		}
	}
	return keep(stale, func(c StaleCheck) bool { return c.Staleness >= least })
}

func (s *Spec) staleChecks(own, rivals []Access) (stale []StaleCheck) {
	if !slices.ContainsFunc(rivals, func(a Access) bool { return slices.ContainsFunc(own, a.precedes) }) {
		return nil
	}
	checks := keep(own, s.mayBeCheck)
	hasCurrentReply := func(a Access) bool { return !s.hasOutdatedReply(a) }
	for _, check := range slices.Concat(keep(checks, s.hasOutdatedReply), keep(checks, hasCurrentReply)) { // A result names the first.
		for _, change := range keep(rivals, check.precedes) {
			if staleness, acts := s.stalenessOf(check, change, own); acts {
				c := StaleCheck{Request: check.Request, Staleness: staleness}
				if touches(c.Request, change.Key) {
					c.Record = change.Key
				}
				stale = append(stale, c)
			}
		}
	}
	return slices.Compact(stale)
}

// stalenessOf returns that of a check which may have missed a change, and whether its operation goes on without a retry.
func (s *Spec) stalenessOf(check, change Access, own []Access) (_ Staleness, acts bool) {
	read := check.Request
	writes := keep(own, func(a Access) bool { // A check after a write can still roll that back.
		return a.Writes && !a.to.Before(check.to) && change.to.Before(a.to) && s.IsUnasked(read) == s.IsUnasked(a.Request)
	})
	if len(writes) == 0 || read.Failed {
		return 0, false
	}
	next := slices.IndexFunc(writes, func(a Access) bool { return read.Sent.Before(a.Request.Sent) })
	rereads := keep(own, func(a Access) bool {
		return next >= 0 && a.Request != read && change.precedes(a) && !writes[next].Request.Sent.Before(a.Request.Sent) && a.informs()
	})
	isPlain := s.isCheck(check) && next >= 0 && !change.precedes(check)
	switch {
	case slices.ContainsFunc(rereads, func(a Access) bool { return a.Request.Signature() == read.Signature() }):
		return 0, false
	case isPlain && len(rereads) == 0:
		return SurelyStale, true
	case check.isAtomic() && change.Request.Signature() == read.Signature(): // The server has put the two in order.
		return 0, false
	case isPlain, s.hasOutdatedReply(check):
		return LikelyStale, true
	case next >= 0 && writes[next].Key == change.Key && !change.precedes(check) && readsField(read, change):
		return LikelyStale, true
	case read.WritesData() && !check.isAtomic() && read.Began().Before(change.to):
		return LikelyStale, true
	}
	return PossiblyStale, true
}

// readsField reports whether a request asks for the very value that a change is to.
func readsField(q *evidence.Request, change Access) bool {
	return slices.ContainsFunc(q.Effects, func(read evidence.Effect) bool {
		changes := func(e evidence.Effect) bool {
			return e.Kind == evidence.Write && e.Key == read.Key && (read.Field == "" || e.Field == read.Field)
		}
		return read.Kind == evidence.Read && !read.Blind && read.Key == change.Key && slices.ContainsFunc(change.Request.Effects, changes)
	})
}

// mayDecide reports whether a place is protected, or may hold the limit for a protected write without a lock.
func (s *Spec) mayDecide(place string) bool {
	return s.Protects(place) || slices.Contains(s.uncovered, place)
}

// mayBeCheck reports whether an access reads such data that a rival may change. Its request may also lock or write.
func (s *Spec) mayBeCheck(a Access) bool {
	matters := func(place string) bool { return s.mayDecide(place) && s.written[place] }
	return !a.Writes && slices.ContainsFunc(s.placesOf(a), matters) && !(a.isAtomic() && a.Request.Valueless)
}

// isCheck reports whether that request does neither.
func (s *Spec) isCheck(a Access) bool {
	return s.mayBeCheck(a) && !a.Request.Has(evidence.Write) && !a.Request.UsesLock(s.Locks.Match)
}

// isAtomic reports whether the server changes what an access reads in the same step. A new row keeps no rival from adding another.
func (a Access) isAtomic() bool {
	return !a.Request.Compound && slices.ContainsFunc(a.Request.Changes, func(c evidence.Change) bool {
		return a.sees(Access{Request: a.Request, Key: c.Key}) && (c.Kind != evidence.Row || c.Old != nil)
	})
}

// reply is what a request has seen. The answer to "count(*) < 30" stays the same for long, but the rows behind it do not.
type reply struct {
	text  string
	found int
}

func replyTo(q *evidence.Request) reply { return reply{q.Reply, q.Found} }

// replies holds those that some code gets in the samples: when its operation is alone, and after another.
type replies struct{ alone, later []reply }

// hasOutdatedReply reports whether a read gets one that any earlier operation would have changed.
func (s *Spec) hasOutdatedReply(a Access) bool {
	own, r := replyTo(a.Request), s.behaviourOf(a.Operation).replies[a.Request.Signature()]
	return slices.Contains(r.alone, own) && !slices.Contains(r.later, own) && hasOther(r.later, r.alone)
}

func (b *behaviour) learnReplies(o *Operation, isAlone bool) {
	for _, q := range o.Requests {
		r := b.replies[q.Signature()]
		seen := &r.later
		if isAlone {
			seen = &r.alone
		}
		if !slices.Contains(*seen, replyTo(q)) {
			*seen = append(*seen, replyTo(q))
		}
		b.replies[q.Signature()] = r
	}
}

// informs reports whether an access lets its sender, or a condition in its request, see the current value.
func (a Access) informs() bool {
	isUnconditional := func(e evidence.Effect) bool { return e.Kind == evidence.Write && !e.Conditional }
	isConditional := func(e evidence.Effect) bool { return e.Conditional && e.Key == a.Key }
	return slices.ContainsFunc(a.Request.Effects, isConditional) || !a.Writes && !slices.ContainsFunc(a.Request.Effects, isUnconditional)
}
