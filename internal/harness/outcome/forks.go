package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// Two equal operations may each miss the other's change, and add a record. If one would have added another after seeing that change,
// so would the other, and neither has come second. That is write skew, which [Trace.Unmask] shows for volatile values.

// forks returns the races in which a reader adds a record with a volatile part, as its rival has.
func (t *Trace) forks(read *evidence.Request, missed []*change) (races []hiddenRace) {
	m, reader := &t.spec.masks, t.owners[read]
	later := keep(reader.changes, func(c *change) bool { return read.Received.Before(c.request.Sent) })
	i := slices.IndexFunc(missed, func(c *change) bool {
		isWork := c.Old == nil && c.Kind != evidence.Value || !m.isStamp(c.Change) || len(m.hiddenWork(c)) > 0
		return isWork && c.operation.Name() == reader.Name() && slices.ContainsFunc(later, c.hasCodeOf) &&
			slices.ContainsFunc(c.operation.Requests, func(q *evidence.Request) bool { return q.Signature() == read.Signature() })
	})
	if i < 0 {
		return nil
	}
	for _, sum := range fold(later) {
		own := sum.last
		isComputed := func(p part) bool { return !m.generated[classField{m.classOf(own.Change), p.field}] }
		isKnown := slices.ContainsFunc(races, func(r hiddenRace) bool { return r.own.hasCodeOf(own) })
		if !isKnown && sum.Old == nil && !t.spec.caches[own.place] && slices.ContainsFunc(missed[i].operation.changes, own.hasCodeOf) &&
			slices.ContainsFunc(m.hiddenWork(&change{Change: sum.Change, request: own.request}), isComputed) {
			races = append(races, hiddenRace{m, reader, missed[i], own, own.request})
		}
	}
	return races
}

func (c *change) hasCodeOf(other *change) bool {
	return c.place == other.place && c.request.Signature() == other.request.Signature()
}

// forked returns a field of the reader's new record that depends on its read. The proof is nil without one.
func (r hiddenRace) forked(informed *Operation) (field string, proof *Unmasked) {
	alike := func(o *Operation) []*change {
		return keep(o.changes, func(c *change) bool { return r.isInStep(c) && c.place == r.own.place })
	}
	own, second := alike(r.reader), alike(informed)
	if len(own) != len(second) {
		return "", nil
	}
	rivals := keep(r.missed.operation.changes, r.own.hasCodeOf)[0]
	for _, p := range r.masks.volatileParts(r.own.Change, rivals.New, r.own.New, second[slices.Index(own, r.own)].New) {
		stale, fresh := p.texts[1], p.texts[2]
		// A random choice among what is left depends on the read too, but two different ones are both right.
		collides := stale == p.texts[0] || walltime.Is(stale)
		if collides && stale != fresh && !p.isBinary && !walltime.IsStamp(fresh, r.write.Executed.At) && !r.isDrawnAnyway(fresh) {
			return p.field, p.proof(Forked)
		}
	}
	return "", nil
}
