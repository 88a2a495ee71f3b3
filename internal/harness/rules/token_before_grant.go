package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

var tokenBeforeGrant = Rule{
	Name:    "token-before-grant",
	Level:   Error,
	Summary: "the fencing token is drawn before the lock is granted",
	Doc: `Two clients increment a counter in one order and acquire the lock in the other, and the store
then refuses the write of the rightful holder. The same order lets it accept a stale write after a
pause.`,
	Causes: []string{"INCR before the retry loop"},
	Fix:    "draw the token in the same atomic step that grants the lock.",
	check:  checkTokenBeforeGrant,
}

func checkTokenBeforeGrant(run *Run) (found []Violation) {
	for _, write := range run.FencedOut() {
		holder := write.Hold
		draw, counter := run.lastIncrement(holder, "")
		for _, earlier := range run.Holds {
			if draw == nil || earlier.Lock != holder.Lock || earlier.Client == holder.Client || !earlier.From.Before(holder.From) {
				continue
			}
			if other, _ := run.lastIncrement(earlier, counter); other != nil && draw.Executed.Before(other.Executed) {
				found = append(found, Violation{
					Request: draw, Related: write, Relation: "the refused write", Until: write.Executed, Keys: []string{counter},
					Detail: fmt.Sprintf("%s increments %s before %s does, but gets the lock after it. The store refuses the write of %s "+
						"although it holds the lock.", holder.Client, counter, earlier.Client, holder.Client),
				})
				break
			}
		}
	}
	return found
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

// readsFirst reports whether the client of a write has earlier read from the same server, apart from the lock.
func (run *Run) readsFirst(write *evidence.Request) bool {
	return slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		reads := q.Has(evidence.Read) && !q.Has(evidence.Write) && !run.IsLockRequest(q) && !run.Protects(q)
		return reads && q.Client == write.Client && q.Service == write.Service && q.Sent.Before(write.Hold.From)
	})
}

// lastIncrement returns the last request of a hold's client that incremented a counter before the
// grant, and that counter. An empty counter stands for any.
func (run *Run) lastIncrement(h *evidence.Hold, counter string) (*evidence.Request, string) {
	if len(h.Claims) == 0 {
		return nil, ""
	}
	for _, q := range slices.Backward(run.Requests) {
		if q.Client != h.Client || !q.Executed.Before(h.Claims[0].Request.Executed) {
			continue
		}
		for _, e := range q.Effects {
			increments := e.Kind == evidence.Write && e.Relative && !e.Appends && !run.LockKeys.Match(e.Key)
			if increments && (counter == "" || counter == e.Key) {
				return q, e.Key
			}
		}
	}
	return nil, ""
}
