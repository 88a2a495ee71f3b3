package rules

import (
	"cmp"
	"fmt"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var implausibleTTL = Rule{
	Name:    "implausible-ttl",
	Level:   Warning,
	Summary: "the TTL is far longer than the work",
	Doc: `A lock that is released has a TTL of over 15 minutes and 100 times the work. Or renewal more
than quadruples the TTL.

It is an error if renewal raises the TTL a thousandfold, from milliseconds to seconds, and the lock is
released all the same. So it is if one crash blocks an HTTP request for over an hour. A key that is left to
expire on purpose may have any TTL, and so may one that is held from one HTTP request to a later one,
or that gets the result when the work is done, as an idempotency key does.`,
	Causes:  []string{"milliseconds given to EX"},
	Fix:     "check the TTL's unit (EX takes seconds, PX milliseconds), or use a short TTL and renew it.",
	risks:   judge.Progress,
	explain: naming(explainLongLease),
	lint:    lintImplausibleTTL,
}

func explainLongLease(_ *judge.Run, l judge.Leftover) *Violation {
	if l.How != judge.Outlasting {
		return nil
	}
	return &Violation{Request: l.Claim.Refresh, Detail: fmt.Sprintf("%s dies during a request, and %s then blocks everyone for %s.",
		l.Claim.Client(), l.Claim.Key, Duration(l.Claim.TTL))}
}

func lintImplausibleTTL(run *judge.Run) (found []Violation) {
	for _, h := range run.Holds {
		if !run.Faultless() || !h.Granted {
			continue
		}
		claim, work := h.Claims[0], h.To.At-h.From.At
		acquiredFor, last := cmp.Or(h.TTL, claim.StatedTTL), claim.StatedTTL
		v := Violation{Request: claim.Refresh, Until: claim.Refresh.Executed}
		isTooLong := func(ttl time.Duration) bool {
			return h.To.Happened() && claim.Surrendered() && !run.IsReservation(h) && ttl > max(judge.LongTTL, 100*work)
		}
		switch {
		case isTooLong(acquiredFor):
			v.Detail, v.Until = fmt.Sprintf("The TTL is %s for %s of work.", Duration(acquiredFor), Duration(work)), h.To
		case evidence.Family(h.Lock) == run.Measured && isTooLong(run.Lease/2):
			v.Detail = fmt.Sprintf("Rivals respect the lock for over %s, and the work takes %s.", Duration(run.Lease/2), Duration(work))
			v.Until, v.Fix = h.To, "check the unit of the expiry, or use a short one and renew it."
		case h.TTL > 0 && last > 4*h.TTL && claim.Refresh.Sent.Before(h.To) && !judge.RecordsResult(run.Log, h):
			v.Detail = fmt.Sprintf("The lock is acquired for %s, but renewal raises its TTL to %s.", Duration(h.TTL), Duration(last))
			if last/h.TTL >= time.Second/time.Millisecond && claim.Surrendered() {
				v.Level = Error
			}
		default:
			continue
		}
		v.Detail += " A dead holder blocks everyone for that long."
		found = append(found, v)
	}
	return found
}
