package rules

import (
	"fmt"
	"time"

	"locksim/internal/harness/evidence"
)

var releaseNotSent = Rule{
	Name:    "release-not-sent",
	Level:   Error,
	Summary: "the release does not free the lock",
	Doc: `Without any fault, the program logs a release and its key stays as it is.

Leaving a key to expire on purpose, as a once-a-day job does, is not a finding. Neither is a
Kubernetes Lease that is not released.`,
	Causes: []string{"a cancelled context", "the wrong token"},
	Fix:    "release with the key and token of the acquire, and with a context that is not cancelled (context.WithoutCancel).",
	check:  checkReleaseNotSent,
}

func checkReleaseNotSent(run *Run) (found []Violation) {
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
