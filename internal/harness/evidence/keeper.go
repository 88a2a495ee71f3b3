package evidence

import "time"

// Keeper describes a service's standard client, which renews a lease in the
// background and tells the program when it can no longer do so.
type Keeper struct {
	// Slack is how long after the TTL the program may be told.
	Slack time.Duration
	// Polls means that the clients, and not the server, decide when a lease is
	// over. A contender first watches it for a whole TTL, a holder retries a
	// refused renewal until its deadline, and a release is optional.
	Polls bool
	// Fixes holds the remedies for this client by rule, in place of the usual ones.
	Fixes map[string]string
}

// Keeper returns the keeper of the hold's lease, or nil.
func (h *Hold) Keeper() *Keeper {
	if len(h.Claims) == 0 {
		return nil
	}
	return h.Claims[0].Keeper
}

// Polled reports whether the hold has a keeper that polls.
func (h *Hold) Polled() bool { return h.Keeper() != nil && h.Keeper().Polls }

// RenewBy gives the claim a new TTL, as an effect of a request.
func (c *Claim) RenewBy(r *Request, now Moment, ttl time.Duration) {
	r.Effects = append(r.Effects, Effect{Kind: Renew, Key: c.Key, Claim: c, TTL: ttl, Expires: c.Expires, Age: now.At - c.Refresh.Executed.At})
	if c.SetTTL(now.At, ttl); r.Client == c.Client() {
		c.Refresh = r
	}
}

// RemoveBy ends the claim, as an effect of a request.
func (c *Claim) RemoveBy(r *Request, now Moment) {
	r.Effects = append(r.Effects, Effect{Kind: Remove, Key: c.Key, Claim: c, Expires: c.Expires, Age: now.At - c.Refresh.Executed.At})
	c.Ended, c.EndedBy = now, r
}
