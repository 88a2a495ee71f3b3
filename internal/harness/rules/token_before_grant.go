package rules

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"locksim/internal/harness/evidence"
)

var tokenBeforeGrant = Rule{
	Name:    "token-before-grant",
	Level:   Error,
	Summary: "the fencing token is drawn before the lock is granted",
	Doc: `Two clients increment a counter in one order and acquire the lock in the other, and the store
then refuses the write of the rightful holder. The same order lets it accept a stale write after a
pause.`,
	Causes: []string{"INCR or nextval before the acquire"},
	Fix:    "draw the token in the same atomic step that grants the lock.",
	check:  checkTokenBeforeGrant,
}

func checkTokenBeforeGrant(run *Run) (found []Violation) {
	for _, write := range run.FencedOut() {
		var v Violation
		for _, draw := range run.DrawsBefore(write.Hold) {
			rival := run.overtaker(draw, write.Hold)
			// Of several counters, the token is the one that the write carries.
			if rival == nil || v.Request != nil && carries(write, v.Request) && !carries(write, draw.Request) {
				continue
			}
			v = Violation{
				Request: draw.Request, Related: write, Relation: "the refused write", Until: write.Executed, Keys: []string{draw.Counter},
				Detail: fmt.Sprintf("%s increments %s before %s does, but gets the lock after it. The store refuses the write of %s "+
					"although it holds the lock.", draw.Client, draw.Counter, rival.Client, draw.Client),
			}
		}
		if v.Request != nil {
			found = append(found, v)
		}
	}
	return found
}

// overtaker returns the hold of a client that has drawn later and acquired earlier, or nil.
func (run *Run) overtaker(draw Draw, h *evidence.Hold) *evidence.Hold {
	drawsLater := func(other Draw) bool { return other.Counter == draw.Counter && draw.Executed.Before(other.Executed) }
	for _, earlier := range run.Holds {
		rival := earlier.Lock == h.Lock && earlier.Client != h.Client && earlier.From.Before(h.From)
		if rival && slices.ContainsFunc(run.DrawsBefore(earlier), drawsLater) {
			return earlier
		}
	}
	return nil
}

// carries reports whether a write has the number that an earlier request returned.
func carries(write, draw *evidence.Request) bool {
	return slices.Contains(strings.FieldsFunc(write.Text, func(r rune) bool { return !unicode.IsDigit(r) }), draw.Reply)
}

// FencedOut returns the protected writes that the store has refused although their client held the
// lock, and that it accepts when copies run one after the other. The store then orders writers
// differently from the lock. A write after a read is left out, since that may be a compare-and-set.
func (run *Run) FencedOut() (writes []*evidence.Request) {
	for _, q := range run.Requests {
		if q.Hold == nil || !run.IsRefusedWrite(q) || !q.Hold.LiveAt(q.Executed) || run.SeenRefused(q) || run.readsFirst(q) {
			continue
		}
		if !run.LockTaken() && !slices.ContainsFunc(run.Requests, func(other *evidence.Request) bool { return isEarlierAttempt(other, q) }) {
			writes = append(writes, q)
		}
	}
	return writes
}

// isEarlierAttempt reports whether a request is the same write as q, whose retry a store may rightly refuse.
func isEarlierAttempt(other, q *evidence.Request) bool {
	return other.Client == q.Client && other.Sent.Before(q.Sent) && other.Signature() == q.Signature() && !other.Received.Happened()
}

// IsRefusedWrite reports whether the store has answered a protected write without making it.
func (run *Run) IsRefusedWrite(q *evidence.Request) bool {
	return q.Has(evidence.Read) && !q.Has(evidence.Write) && !q.Failed && run.Protects(q)
}

// readsFirst reports whether the client of a write has read its target before it had the lock.
func (run *Run) readsFirst(write *evidence.Request) bool {
	// A refused statement names only its table, and an HTTP host may serve one value under several paths.
	readsTarget := func(read evidence.Effect) bool {
		return slices.ContainsFunc(write.Effects, func(target evidence.Effect) bool {
			return read.Key == target.Key || strings.HasPrefix(read.Key, target.Key+"/") || read.IsExternal()
		})
	}
	return slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		if q.Client != write.Client || q.Service != write.Service || !q.Sent.Before(write.Hold.From) {
			return false
		}
		return !q.Has(evidence.Write) && !run.IsLockRequest(q) && !run.Protects(q) && slices.ContainsFunc(q.Effects, readsTarget)
	})
}

// Draw is a request that has advanced a counter or a sequence.
type Draw struct {
	*evidence.Request
	Counter string
}

// DrawsBefore returns the last draw from each counter that a hold's client made before the grant, the oldest first.
func (run *Run) DrawsBefore(h *evidence.Hold) (draws []Draw) {
	add := func(q *evidence.Request, counter string) {
		draws = append(slices.DeleteFunc(draws, func(d Draw) bool { return d.Counter == counter }), Draw{q, counter})
	}
	if len(h.Claims) == 0 {
		return nil
	}
	for _, q := range run.Requests {
		underSameLock := q.Hold != nil && q.Hold.Lock == h.Lock
		if q.Client != h.Client || !q.Executed.Before(h.Claims[0].Request.Executed) || underSameLock {
			continue
		}
		if q.Sequence != "" {
			add(q, q.Sequence)
		}
		for _, e := range q.Effects {
			if e.Kind == evidence.Write && e.Relative && !e.Appends && !run.LockKeys.Match(e.Key) {
				add(q, e.Key)
			}
		}
	}
	return draws
}
