package rules

import (
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var renewsAfterRelease = Rule{
	Name:    "renews-after-release",
	Level:   Error,
	Summary: "renewal goes on after the release",
	Doc: `A renewal begins after the release has finished. Or after a fault, a job that usually
releases only renews, for two minutes.

Without markers, a release has finished when its reply has arrived. A client library that renews
until it is closed may go on for two TTLs after the release.`,
	Causes: []string{"a leaked watchdog"},
	Fix:    "stop the renewal loop before the release, also when the release fails.",
	risks:  judge.Progress,
	lint:   lintRenewsAfterRelease,
}

// maxIdleRenewal is how long a holder may back off before it counts as gone.
const maxIdleRenewal = 2 * time.Minute

func lintRenewsAfterRelease(run *judge.Run) (found []Violation) {
	for _, h := range run.Holds {
		if idle := IdleRenewal(run, h); idle > maxIdleRenewal {
			last := h.Claims[0].Refresh
			found = append(found, Violation{Request: last, Until: last.Executed, Detail: fmt.Sprintf(
				"After an error, %s neither works nor frees %s, and is still renewing it %s later.", h.Client, h.Lock, Duration(idle))})
		}
		if !h.To.Happened() || !h.Granted {
			continue
		}
		if r := lateRenewal(run, h); r != nil {
			found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"%s renews %s %s after its release. If the release fails, nobody else gets the lock.",
				h.Client, h.Lock, Duration(r.Sent.At-h.To.At))})
		}
	}
	return found
}

// IdleRenewal returns for how long a hold was renewed after the program's last
// other activity, beyond the time that its work takes. It is 0 for a hold that
// was released, and for a program that holds its lock for ever by design.
func IdleRenewal(run *judge.Run, h *evidence.Hold) time.Duration {
	if run.Work == 0 || h.To.Happened() || !h.Granted || len(run.Faults) == 0 || run.Endless {
		return 0
	}
	active := max(h.From.At, run.Faults[len(run.Faults)-1].At)
	for _, r := range run.Requests {
		if r.Hold != h || !run.Protects(r) {
			continue
		}
		if !r.Received.Happened() && !r.Abandoned.Happened() {
			return 0 // The work is waiting for this reply.
		}
		active = max(active, r.Received.At, r.Abandoned.At)
	}
	return max(0, h.Claims[0].Refresh.Sent.At-active-run.Work)
}

// lateRenewal returns the first renewal that a client began after its release, or nil.
func lateRenewal(run *judge.Run, h *evidence.Hold) *evidence.Request {
	renewals := map[string]bool{}
	retrying := map[string]bool{}
	for _, r := range run.Requests {
		if r.Client != h.Client || !h.From.Before(r.Sent) || !h.Concerns(r) || r.Signature() == h.Claims[0].Request.Signature() {
			continue
		}
		extends := slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Renew && slices.Contains(h.Claims, e.Claim) && r.Executed.At+e.TTL > e.Expires
		})
		signature := r.Signature()
		if r.Sent.Before(h.To) {
			renewals[signature] = renewals[signature] || extends
		} else if renews := extends || renewals[signature]; renews && !retrying[signature] && leaked(run, r, h) {
			return r
		}
		retrying[signature] = r.Failed || !r.Received.Happened()
	}
	return nil
}

// leaked reports whether a renewal comes from a loop that a release has not stopped.
func leaked(run *judge.Run, r *evidence.Request, released *evidence.Hold) bool {
	forNextHold := r.Hold != nil || r.Phase == evidence.Acquiring
	if forNextHold || !r.Executed.Happened() {
		return false
	}
	begunAfter := run.FollowsRelease(r, released) && !reconnected(run, r, released) && !awaitsRelease(released, r.Sent)
	return begunAfter && (!released.Traits().LibraryRenews || keptAliveUnused(run, r, released))
}

// awaitsRelease reports whether a program without markers had not been told by a moment that its key is
// gone. It may still be waiting or retrying, and its renewals then find nothing to extend.
func awaitsRelease(h *evidence.Hold, m evidence.Moment) bool {
	return h.Release == nil && slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool {
		return c.Surrendered() && !c.EndedBy.Received.Before(m)
	})
}

// reconnected reports whether the call behind a request had begun before the
// release and was held up, for example by the handshake of a new connection.
func reconnected(run *judge.Run, r *evidence.Request, h *evidence.Hold) bool {
	return slices.ContainsFunc(run.Requests, func(earlier *evidence.Request) bool {
		return earlier.Client == r.Client && earlier.Caller.Thread == r.Caller.Thread && earlier.Sent.Before(h.To) &&
			h.To.Before(earlier.Received) && r.Sent.At-max(earlier.Received.At, earlier.Abandoned.At) < judge.Grace
	})
}

// keptAliveUnused reports whether a library's renewal extends a lease that the
// program has long released. The library rightly runs until it is closed.
func keptAliveUnused(run *judge.Run, r *evidence.Request, h *evidence.Hold) bool {
	reused := slices.ContainsFunc(run.Holds, func(later *evidence.Hold) bool {
		return h.To.Before(later.From) && slices.Contains(later.Claims, h.Claims[0])
	})
	return !reused && h.Affected(r, evidence.Renew) && run.RunningTime(h.Client, h.To, r.Sent) > 2*h.TTL
}
