package rules

import (
	"fmt"
	"slices"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

var expiresByClientClock = Rule{
	Name:    "expires-by-client-clock",
	Level:   Error,
	Summary: "a client's clock decides when the lease expires",
	Doc: `With no fault but a wrong client clock, a lease that stores its expiry, such as a lease row,
is taken over before its time.

It is a warning for a timestamp in a key's value or score, which well-known Redis recipes use on purpose.`,
	Causes: []string{"the client's time as an SQL parameter", "SETNX and GETSET with a timestamp"},
	Fix:    "compute and compare the expiry on the server (now() in SQL, a TTL or TIME in Redis), and pass only the duration.",
	check:  checkExpiresByClientClock,
}

func checkExpiresByClientClock(run *Run) (found []Violation) {
	if !run.onlyClientClocksFail() {
		return nil
	}
	for _, o := range run.Overlaps() {
		if !o.Earlier.Granted || !o.Later.Granted {
			continue
		}
		lease := o.Earlier.Claims[0]
		expires := lease.Expires
		if lease.TTL == 0 { // The baseline's lease is right within a factor of two.
			expires = lease.Refresh.Executed.At + run.Lease/2
		}
		early := !lease.Surrendered() && o.Later.From.At < expires
		isRow := lease.Traits.Expiry == evidence.StoredTimestamp
		if !early || !takenAsExpired(lease, o.Later) || !isRow && !run.judgedBeforeTakeover(lease) {
			continue
		}
		v := run.atAcquire(o.Later, fmt.Sprintf("Because a client's clock is wrong, %s takes over %s %s after %s has acquired or renewed it.",
			o.Later.Client, o.Later.Lock, Duration(o.Later.From.At-lease.Refresh.Executed.At), o.Earlier.Client))
		if !isRow {
			v.Level = Warning
		}
		found = append(found, v)
	}
	return found
}

// onlyClientClocksFail reports whether a client's clock is wrong, and there is no
// other fault but pauses. The explorer pauses a brief holder so that a rival can
// meet it, which cannot explain a takeover within a known TTL.
func (run *Run) onlyClientClocksFail() bool {
	other := func(e history.Event) bool {
		return !affectsClock(e) || !slices.ContainsFunc(run.Processes, func(p *evidence.Process) bool { return p.Name == e.Who })
	}
	faults := slices.DeleteFunc(slices.Clone(run.Faults), isPause)
	return len(faults) > 0 && !slices.ContainsFunc(faults, other)
}

// takenAsExpired reports whether a lease ended during the acquire of another hold.
func takenAsExpired(lease *evidence.Claim, by *evidence.Hold) bool {
	end := lease.EndedBy
	return lease.Ended.Before(by.From) && (end == nil || end.Client == by.Client && end.Phase != evidence.Releasing)
}

// judgedBeforeTakeover reports whether the client that has ended a lease had looked at it, rather than overwritten it blindly.
func (run *Run) judgedBeforeTakeover(lease *evidence.Claim) bool {
	end := lease.EndedBy
	reads := func(e evidence.Effect) bool { return e.Kind == evidence.Read && e.Key == lease.Key }
	return end != nil && slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		meanwhile := lease.Request.Executed.Before(q.Executed) && !end.Executed.Before(q.Executed)
		return q.Client == end.Client && meanwhile && slices.ContainsFunc(q.Effects, reads)
	})
}
