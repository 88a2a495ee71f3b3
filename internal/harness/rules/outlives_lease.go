package rules

import (
	"fmt"
	"math"
	"slices"

	"locksim/internal/harness/evidence"
)

var outlivesLease = Rule{
	Name:    OutlivesLease,
	Level:   Error,
	Summary: "the holder works on after its lease is over",
	Doc: `A protected write is accepted after the client has run for a whole TTL without a renewal, or
has released the lease. Without data, the markers count instead. Time in which the client is
paused does not count.

The rule applies where the client library renews the lease and reports its loss, even during
a partition, as those of Kubernetes and etcd do.`,
	Causes: []string{"an ignored context or Session.Done", "ReleaseOnCancel"},
	Fix:    "end the work as soon as the client library gives up the lease, and before any release.",
	check:  checkOutlivesLease,
}

func checkOutlivesLease(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if !h.Traits().LibraryRenews || h.TTL == 0 {
			continue
		}
		var v Violation
		for _, act := range run.actsOf(h) {
			reason := run.overdue(h, act.Until)
			rival := slices.IndexFunc(run.Holds, func(other *evidence.Hold) bool {
				contends := other.Client != h.Client && other.Lock == h.Lock
				return reason != "" && contends && h.From.Before(other.From) && other.From.Before(act.Until)
			})
			if rival >= 0 {
				reason += ", and " + run.Holds[rival].Client + " has taken over"
			} else if reason == "" || v.Detail != "" {
				continue
			}
			v = act
			v.Detail = fmt.Sprintf("%s still acts as the holder of %s %s.", h.Client, h.Lock, reason)
			if rival >= 0 { // No later act shows the bug better.
				break
			}
		}
		if v.Request != nil {
			v.Until = v.Request.Executed
		}
		if v.Detail != "" {
			found = append(found, v)
		}
	}
	return found
}

// actsOf returns the places at which a program acts as the holder: its accepted
// writes, or for a program without data the end of the hold by its markers.
func (run *Run) actsOf(h *evidence.Hold) (acts []Violation) {
	for _, write := range run.Writes(h) {
		acts = append(acts, Violation{Request: write, Until: write.Sent})
	}
	for _, protected := range run.Protected {
		if protected {
			return acts
		}
	}
	if h.Acquired == nil {
		return acts
	}
	end := h.To
	if !end.Happened() {
		end = run.Exited(h.Client)
	}
	if !end.Happened() {
		end = evidence.Moment{At: run.End, Seq: math.MaxInt}
	}
	return append(acts, Violation{Marker: h.Acquired, Until: end})
}

// overdue says why a client must know at a moment that its lease is over, or
// returns "". Time in which it was paused does not count.
func (run *Run) overdue(h *evidence.Hold, now evidence.Moment) string {
	confirmed, released := h.From, evidence.Moment{}
	for _, r := range run.Requests {
		switch {
		case r.Client != h.Client || !r.Received.Before(now) || r.Received.Before(confirmed):
		case h.Affected(r, evidence.Renew) || h.Affected(r, evidence.Grant):
			confirmed, released = r.Received, evidence.Moment{}
		case h.Affected(r, evidence.Remove) && !run.sharesSession(h):
			released = r.Received
		}
	}
	if released.Happened() && run.runningTime(h.Client, released, now) > grace {
		return Duration(now.At-released.At) + " after it has released the lease"
	}
	if run.runningTime(h.Client, confirmed, now) > h.TTL+h.Traits().NoticeDelay+grace {
		return fmt.Sprintf("%s after the last renewal of its %s lease", Duration(now.At-confirmed.At), Duration(h.TTL))
	}
	return ""
}
