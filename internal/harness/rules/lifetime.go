package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

const (
	// Eternity is how long a dead client's lock has to last to count as permanent.
	Eternity = 24 * time.Hour
	// maxIdleRenewal is how long a holder may back off before it counts as gone.
	maxIdleRenewal = 2 * time.Minute
	// longTTL is the TTL beyond which a key is more a record than a lease.
	longTTL = 15 * time.Minute
)

func neverExpires(run *Run) (found []Violation) {
	for _, r := range run.Requests {
		died := run.Exited(r.Client)
		for _, e := range r.Effects {
			if e.Kind != evidence.Grant || e.Claim.TTL > 0 || e.Claim.Ended.Happened() || !died.Happened() || !run.LockKeys.Match(e.Key) {
				continue
			}
			blocked := slices.IndexFunc(run.Requests, func(later *evidence.Request) bool {
				return later.Executed.At >= died.At+Eternity && slices.ContainsFunc(later.Effects, func(x evidence.Effect) bool { return x.Key == e.Key })
			})
			if blocked >= 0 {
				found = append(found, Violation{Request: e.Claim.Refresh, Until: run.Requests[blocked].Executed,
					Detail: fmt.Sprintf("%s dies while %s has no TTL. A day later the key is still there.", r.Client, e.Key)})
			}
		}
	}
	return found
}

func releaseNotSent(run *Run) (found []Violation) {
	if len(run.Faults) > 0 {
		return nil
	}
	for _, h := range run.Holds {
		// A release may finish in the background.
		settled := run.Exited(h.Client).Happened() || run.End > h.To.At+time.Second
		if h.Release == nil || h.Traits().OptionalRelease || !settled || !h.LiveAt(evidence.Moment{At: h.To.At + grace, Seq: h.To.Seq}) {
			continue
		}
		sent, effective := run.releaseRequest(h)
		v := Violation{Request: sent, Marker: h.Release, Until: h.To}
		if h.Released != nil {
			v.Until = h.Done
		}
		switch {
		case effective || sent != nil && sent.Misdirected != nil: // The latter has a rule of its own.
			continue
		case sent != nil:
			v.Detail = fmt.Sprintf("The release of %s has no effect on %s.", h.Client, h.Claims[0].Key)
		case h.Released != nil && h.Released.Err != "":
			v.Detail = fmt.Sprintf("The release of %s never reaches the server: %s.", h.Client, h.Released.Err)
		case h.TTL > longTTL:
			continue // The key is left to expire on purpose.
		default:
			v.Detail = fmt.Sprintf("%s logs a release and sends nothing. (To leave the key on purpose, log no release.)", h.Client)
		}
		v.Detail += " The next client has to wait for the TTL."
		found = append(found, v)
	}
	return found
}

// releaseRequest returns the last request for any key during the release of a
// hold, and whether the hold's claims were removed or changed.
func (run *Run) releaseRequest(h *evidence.Hold) (sent *evidence.Request, effective bool) {
	for _, r := range run.Requests {
		if r.Executed.Before(h.To) || r.Sent.Before(h.To) && r.Client == h.Client {
			continue
		}
		during := r.Client == h.Client && r.Sent.Before(h.Done)
		if h.Affected(r, evidence.Remove) || during && h.Affected(r, evidence.Renew) {
			return r, true
		}
		if during && len(r.Keys) > 0 {
			sent = r
		}
	}
	return sent, false
}

// IdleRenewal returns for how long a hold was renewed after the program's last
// other activity, beyond the time that its work takes. It is 0 for a hold that
// was released, and for a program that holds its lock for ever by design.
func (run *Run) IdleRenewal(h *evidence.Hold) time.Duration {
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

func renewsAfterRelease(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if idle := run.IdleRenewal(h); idle > maxIdleRenewal {
			last := h.Claims[0].Refresh
			found = append(found, Violation{Request: last, Until: last.Executed, Detail: fmt.Sprintf(
				"After an error, %s neither works nor frees %s, and is still renewing it %s later.", h.Client, h.Lock, Duration(idle))})
		}
		if !h.To.Happened() || !h.Granted {
			continue
		}
		if r := run.lateRenewal(h); r != nil {
			found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"%s renews %s %s after its release. If the release fails, nobody else gets the lock.", h.Client, h.Lock, Duration(r.Sent.At-h.To.At))})
		}
	}
	return found
}

// lateRenewal returns the first renewal that a client began after its release, or nil.
func (run *Run) lateRenewal(h *evidence.Hold) *evidence.Request {
	renewals := map[string]bool{}
	retrying := map[string]bool{}
	for _, r := range run.Requests {
		if r.Client != h.Client || !h.From.Before(r.Sent) || !h.Concerns(r) || Signature(r) == Signature(h.Claims[0].Request) {
			continue
		}
		extends := slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Renew && slices.Contains(h.Claims, e.Claim) && r.Executed.At+e.TTL > e.Expires
		})
		signature := Signature(r)
		if r.Sent.Before(h.To) {
			renewals[signature] = renewals[signature] || extends
		} else if (extends || renewals[signature]) && !retrying[signature] && r.Hold == nil && r.Phase != evidence.Acquiring &&
			r.Executed.Happened() && run.followsRelease(r, h) && !run.reconnected(r, h) && (!h.Traits().LibraryRenews || run.keptAliveUnused(r, h)) {
			return r
		}
		retrying[signature] = r.Failed || !r.Received.Happened()
	}
	return nil
}

// reconnected reports whether the call behind a request had begun before the
// release and was held up, for example by the handshake of a new connection.
func (run *Run) reconnected(r *evidence.Request, h *evidence.Hold) bool {
	return slices.ContainsFunc(run.Requests, func(earlier *evidence.Request) bool {
		return earlier.Client == r.Client && earlier.Caller.Thread == r.Caller.Thread && earlier.Sent.Before(h.To) &&
			h.To.Before(earlier.Received) && r.Sent.At-max(earlier.Received.At, earlier.Abandoned.At) < grace
	})
}

func expiredOnArrival(run *Run) (found []Violation) {
	// The fix would not help where a clock jumps, or stops with its machine.
	if slices.ContainsFunc(run.Faults, func(e history.Event) bool {
		return strings.Contains(e.Value, " suspend ") || strings.HasPrefix(e.Value, "clock")
	}) {
		return nil
	}
	for _, h := range run.Holds {
		if !h.ExpiredOnArrival || h.Traits().LibraryRenews { // The library hides when the lease began.
			continue
		}
		v := run.atAcquire(h, fmt.Sprintf("The acquire of %s returns after its TTL of %s has passed, and %s goes on as the holder.", h.Client, Duration(h.TTL), h.Client))
		if writes := run.Writes(h); len(writes) > 0 {
			v.Until = writes[0].Executed
		} else if h.Acquired == nil || run.HeldUntil(h) <= h.From.At+grace {
			continue
		}
		found = append(found, v)
	}
	return found
}

func implausibleTTL(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if len(run.Faults) > 0 || !h.Granted {
			continue
		}
		claim, work := h.Claims[0], h.To.At-h.From.At
		v := Violation{Request: claim.Refresh, Until: claim.Refresh.Executed}
		switch {
		case h.To.Happened() && claim.Surrendered() && h.TTL > max(longTTL, 100*work):
			v.Detail, v.Until = fmt.Sprintf("The TTL is %s for %s of work.", Duration(h.TTL), Duration(work)), h.To
		case h.TTL > 0 && claim.TTL > 4*h.TTL && claim.Refresh.Sent.Before(h.To):
			v.Detail = fmt.Sprintf("The lock is acquired for %s, but renewal raises its TTL to %s.", Duration(h.TTL), Duration(claim.TTL))
		default:
			continue
		}
		v.Detail += " A dead holder blocks everyone for that long."
		found = append(found, v)
	}
	return found
}
