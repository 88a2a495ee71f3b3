package judge

import (
	"slices"
	"time"

	"locksim/check"
	"locksim/internal/harness/evidence"
)

// This file decides whose fault it is that the data is wrong.

// StaleWrite is a protected write that has replaced that of a later holder.
type StaleWrite struct{ Request *evidence.Request }

// DoubleAcceptance is two concurrent HTTP requests that have both succeeded, although no order of them could have.
type DoubleAcceptance struct {
	// Second was answered last.
	First, Second *evidence.Exchange
}

// Verdict implements [Fact].
func (LostUpdate) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (StaleWrite) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (ExtraWrite) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (Repeat) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (Rerun) Verdict() Verdict { return Damage }

// Verdict implements [Fact].
func (DoubleAcceptance) Verdict() Verdict { return Damage }

// judgeLostUpdates leaves out those for which two holders, or a writer without the lock, are to blame.
func (c *court) judgeLostUpdates() {
	for _, u := range c.lostUpdates(c.Log) {
		write, hold := u.Request, u.Request.Hold
		var rival *evidence.Hold
		if u.Missed != nil {
			rival = u.Missed.Hold
		}
		u.Protected = c.Protects(write) && len(c.Holds) > 0
		u.OtherKey = hold != nil && rival != nil && c.LockDifferentKeys(hold, rival)
		readEarly := hold != nil && u.Read.Hold == nil && u.Read.Sent.Before(hold.From)
		u.ReadEarly = readEarly && u.Basis == nil
		needsLock := hold != nil || rival != nil || u.Protected
		lockFailed := c.lockTaken() || needsLock && len(c.Overlaps()) > 0
		unlocked := c.LacksLock(write) || u.Missed != nil && c.LacksLock(u.Missed)
		switch {
		case !u.Computed && !(readEarly && u.Protected): // The last writer may rightly win.
		case len(c.Holds) == 0 && !c.undisturbed() && c.losesLockObject(u):
			c.add(StaleWrite{write}, Limit, write.Executed)
		case u.OtherKey, !lockFailed && (u.ReadEarly || !unlocked):
			c.add(u, Bug, write.Executed)
		case u.Proven && u.Protected && !slices.Contains(c.stale, write):
			c.stale = append(c.stale, write)
		}
	}
}

// losesLockObject reports whether an update is lost under a lock in an object, which is not recognized as one: the writer
// had set another object on a condition when it read, and the rival had taken that over when it wrote. A release that comes
// too early, or a takeover that does, shows in the runs without faults.
func (run *Run) losesLockObject(u LostUpdate) bool {
	if u.Missed == nil {
		return false
	}
	later := run.objectOwners(u.Missed.Executed)
	for key, owner := range run.objectOwners(u.Read.Executed) {
		if key != u.Key && owner == u.Request.Client && later[key] == u.Missed.Client {
			return true
		}
	}
	return false
}

// objectOwners returns for each object the client whose conditional write is the last before a moment.
func (run *Run) objectOwners(at evidence.Moment) map[string]string {
	owners, latest := map[string]string{}, map[string]evidence.Moment{}
	for _, q := range run.Requests {
		for _, e := range q.Effects {
			if e.Kind != evidence.Write || !e.IsExternal() || !q.Executed.Before(at) || q.Executed.Seq < latest[e.Key].Seq {
				continue
			}
			owners[e.Key], latest[e.Key] = "", q.Executed
			if e.Conditional && !e.Deletes {
				owners[e.Key] = q.Client
			}
		}
	}
	return owners
}

// LockDifferentKeys reports whether two holds were granted at the same time for different keys, and
// their clients had no other lock in common then.
func (run *Run) LockDifferentKeys(a, b *evidence.Hold) bool {
	concurrent := func(x, y *evidence.Hold) bool { return x.From.Before(y.To) && y.From.Before(x.To) }
	if !a.Granted || !b.Granted || !concurrent(a, b) {
		return false
	}
	for _, own := range run.Holds {
		for _, other := range run.Holds {
			inCommon := own.Client == a.Client && other.Client == b.Client && len(other.Claims) > 0 && own.Covers(other.Claims[0].Key)
			if inCommon && concurrent(own, a) && concurrent(other, b) {
				return false
			}
		}
	}
	return true
}

func (c *court) judgeExtraWork() {
	if !c.undisturbed() {
		return
	}
	for _, r := range c.reruns(c.Log) {
		c.add(r, Unknown, r.Effect.Executed)
	}
	if len(c.Overlaps()) > 0 {
		return
	}
	for _, x := range c.extraWrites(c.Log) {
		c.add(x, Bug, x.Request.Executed)
	}
}

// damagingWrites returns the protected writes behind the checker's verdict on the data.
func damagingWrites(r *Run, harms []check.Harm) (writes []*evidence.Request) {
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
			// Without a lock, only a server that tracks reads can tell a loss from a last writer that wins.
			tracked := slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Basis != nil })
			if r.Protects(q) && (len(r.Holds) > 0 || tracked) {
				writes = append(writes, q)
				break
			}
		}
	}
	return writes
}

func (c *court) judgeStaleWrites() {
	overlapsByDesign := slices.ContainsFunc(c.harms, func(h Harm) bool { return h.Blame == Limit && is[Overlap](h) })
	for _, write := range c.stale {
		causes := func(h Harm) bool {
			if u, isLost := h.Fact.(LostUpdate); isLost {
				return u.Request == write || u.Missed == write || u.Protected && h.At.Before(write.Executed)
			}
			return (h.Verdict() == Belief || is[Interference](h)) && !write.Executed.Before(h.At)
		}
		switch {
		case overlapsByDesign:
			c.add(StaleWrite{write}, Limit, write.Executed)
		case c.lockTaken():
			c.addUnlessCaused(StaleWrite{write}, Limit, write.Executed, anyHarm)
		default:
			c.addUnlessCaused(StaleWrite{write}, Bug, write.Executed, causes)
		}
	}
}

func (c *court) judgeAcceptance() {
	first, second := c.doubleAcceptance(c.Log)
	if first == nil || !c.undisturbed() {
		return
	}
	c.addUnlessCaused(DoubleAcceptance{first, second}, Bug, second.Answered, func(h Harm) bool {
		switch fact := h.Fact.(type) {
		case LostUpdate:
			return c.decisive[evidence.Family(fact.Key)]
		case ExtraWrite:
			return c.decisive[evidence.Family(fact.Key)]
		}
		return h.Verdict() == Belief || is[Interference](h) || is[StaleWrite](h) || is[BrokenInvariant](h) || is[FailedCheck](h)
	})
}

func (c *court) judgeRepeats() {
	if len(c.Once) == 0 && !c.undisturbed() {
		return
	}
	for _, r := range c.repeats(c.Log) {
		switch at := r.Request.Executed; {
		case !r.Declared && c.undisturbed() && !c.harms.TwoHolders():
			c.add(r, Unknown, at)
		case !r.Declared:
		case c.undisturbed():
			c.add(r, Bug, at)
		case c.RepeatsUnaided:
			c.harms = append(c.harms, Harm{Fact: r, Blame: Bug, At: at, Follows: true})
		default:
			c.addUnlessCaused(r, Limit, at, anyHarm)
		}
	}
}
