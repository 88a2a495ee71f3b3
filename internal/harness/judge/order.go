package judge

import (
	"slices"
	"time"

	"locksim/check"
	"locksim/internal/harness/evidence"
)

// A lock promises more than some serial order: the writes of its holders land in the order of their holds.

// StaleWrite is a protected write that has replaced that of a later holder.
type StaleWrite struct{ Request *evidence.Request }

// Verdict implements [Fact].
func (StaleWrite) Verdict() Verdict { return Damage }

// DamagingWrite is a write that package check has found fault with in the history.
type DamagingWrite struct {
	Request *evidence.Request
	// Stale means that a later holder had written before it. Otherwise it follows a read that is out of date.
	Stale bool
}

// damagingWrites returns the protected writes behind the checker's verdict on the data.
func damagingWrites(r *Run, harms []check.Harm) (writes []DamagingWrite) {
	for _, harm := range harms {
		if harm.Kind != check.StaleWrite && harm.Kind != check.LostUpdate {
			continue
		}
		// A write in a transaction does its harm at the commit, so several may come before it.
		var latest time.Duration
		for _, q := range slices.Backward(r.Requests) {
			if q.Client != harm.Client || !q.WritesData() || q.Executed.At > harm.At {
				continue
			}
			if latest = max(latest, q.Executed.At); q.Executed.At < latest && latest == harm.At {
				continue
			}
			if by := q.CommittedBy; by != nil && by.Received.Happened() && by.Received.At < harm.At {
				continue // Its transaction was over by then.
			}
			if r.Protects(q) && len(r.Holds) > 0 {
				writes = append(writes, DamagingWrite{q, harm.Kind == check.StaleWrite})
				break
			}
		}
	}
	return writes
}

func (c *assessment) judgeStaleWrites() {
	overlapsByDesign := slices.ContainsFunc(c.harms, func(h Harm) bool { return h.Blame == Limit && is[Overlap](h) })
	for _, w := range c.Damage {
		write, at := w.Request, w.Request.Executed
		causes := func(h Harm) bool {
			return h.damagesData() || (h.Verdict() == Belief || is[Interference](h)) && !at.Before(h.At)
		}
		switch {
		case overlapsByDesign:
			c.add(StaleWrite{write}, Limit, at)
		case c.concerning(at.At, c.writersBefore(write)...).lockTaken():
			c.addUnlessCaused(StaleWrite{write}, Limit, at, anyHarm)
		case w.Stale && c.continuesHold(write) || c.harms.hasBug(causes): // The outcome decides about the rest.
			c.addUnlessCaused(StaleWrite{write}, Bug, at, causes)
		}
	}
}

// continuesHold reports whether a write is made under a hold, or after one and without a new look at its data.
func (run *Run) continuesHold(write *evidence.Request) bool {
	return write.Hold != nil || slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool {
		looksAgain := func(q *evidence.Request) bool {
			readsKey := func(e evidence.Effect) bool { return e.Kind == evidence.Read && slices.Contains(write.Keys, e.Key) }
			return q.Client == write.Client && h.To.Before(q.Sent) && q.Sent.Before(write.Sent) && slices.ContainsFunc(q.Effects, readsKey)
		}
		return h.Client == write.Client && h.Granted && h.From.Before(write.Sent) && !slices.ContainsFunc(run.Requests, looksAgain)
	})
}

// writersBefore returns the sender of a write, and those who have written the same key before.
func (run *Run) writersBefore(write *evidence.Request) []string {
	clients := []string{write.Client}
	for _, q := range run.Requests {
		if q.Executed.Before(write.Visible()) && !slices.Contains(clients, q.Client) && writeSameKey(q, write) {
			clients = append(clients, q.Client)
		}
	}
	return clients
}
