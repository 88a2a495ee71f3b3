package interpret

import (
	"cmp"
	"math"
	"time"

	"locksim/internal/logs/oplog"
)

// StillHeld is the end of a belief that outlasts the log.
const StillHeld = math.MaxInt64 / 2

// Holds says when each grant of a log was held. A grant is known by the index of the operation that opened it.
type Holds struct {
	// Links has an entry for each operation.
	Links []oplog.Link

	log     *oplog.Log
	reading Reading
	// shrink is how much later each lock is acquired, and how much earlier it is released, than
	// the log says. It is negative under Reading.Worst.
	shrink int64
	// expiries is the result of SilentExpiries under Reading.Expire, and otherwise nil.
	expiries []int64
}

// NewHolds returns the holds of l under r.
func NewHolds(l *oplog.Log, r Reading) Holds {
	h := Holds{Links: l.Links(r.Counts), log: l, reading: r, shrink: int64(r.Clocks) / 2}
	if r.Worst {
		h.shrink = -h.shrink
	}
	if r.Expire {
		h.expiries = h.SilentExpiries()
	}
	return h
}

// AsLogged returns the same holds with the times that the log gives, which clock skew has not moved.
func (h Holds) AsLogged() Holds {
	h.shrink = 0
	return h
}

// belief returns the interval in which the process of a grant believed that it held the lock.
func (h *Holds) belief(grant int32) (from, to int64) {
	_, from = h.span(grant)
	if h.expires(grant) {
		return from, h.expiries[grant] - h.shrink
	}
	if h.Links[grant].End == oplog.None {
		return from, StillHeld
	}
	end := h.Links[grant].End
	called, returned := h.span(end)
	if verb := h.log.Operations[end].Verb; verb == oplog.Release || verb == oplog.Exit {
		return from, called
	}
	return from, returned
}

// EndOf returns the time at which the process of a grant gave it up, or StillHeld.
func (h *Holds) EndOf(grant int32) int64 {
	_, to := h.belief(grant)
	return to
}

func (h *Holds) heldFor(grant int32) int64 {
	from, to := h.belief(grant)
	return to - from
}

// OpensGrant reports whether operation i began a hold.
func (h *Holds) OpensGrant(i int32) bool {
	return h.Links[i].Grant == i && h.log.Operations[i].Outcome == oplog.Succeeded
}

// span returns the start and end of operation i, adjusted for clock skew. A hold shrinks or grows at
// both ends: its acquire moves one way, and all that follows moves the other, but not past the grant.
func (h *Holds) span(i int32) (from, to int64) {
	o, grant := &h.log.Operations[i], h.Links[i].Grant
	if grant == i || h.shrink == 0 {
		return o.From + h.shrink, o.To + h.shrink
	}
	from, to = o.From-h.shrink, o.To-h.shrink
	if h.shrink > 0 && o.UsesLock() && grant != oplog.None {
		granted := h.log.Operations[grant].To + h.shrink
		from, to = max(from, min(granted, o.From+h.shrink)), max(to, min(granted, o.To+h.shrink))
	}
	return from, to
}

// LeaseOf returns the TTL that o gives a grant, or 0 for none. A renewal need not repeat it.
func (h *Holds) LeaseOf(o *oplog.Operation, grant int32) time.Duration {
	return cmp.Or(o.TTL, h.reading.Term, h.log.Operations[grant].TTL)
}
