package process

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/clock"
	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/models"
)

// lockKeys is what the processes of a run have shown about its keys.
type lockKeys struct {
	// families holds the families of the keys that have served as locks.
	families []string
	// asked holds the services that each key was sent to.
	asked map[string][]string
	// entrants holds the claims on the semaphores whose clients add themselves first.
	entrants []*evidence.Claim
}

func (k *lockKeys) noteRequest(r *evidence.Request) {
	if k.asked == nil {
		k.asked = map[string][]string{}
	}
	for _, key := range r.Keys {
		if !slices.Contains(k.asked[key], r.Service) {
			k.asked[key] = append(k.asked[key], r.Service)
		}
	}
}

func (k *lockKeys) add(key string) {
	if family := evidence.Family(key); !slices.Contains(k.families, family) {
		k.families = append(k.families, family)
	}
}

func (t *tracker) isLockKey(key string) bool {
	return t.program.Lock.Match(key) || slices.Contains(t.keys.families, evidence.Family(key))
}

// slot is one vote for a lock: a key on a server.
type slot struct{ service, key string }

func slotOf(c *evidence.Claim) slot { return slot{c.Request.Service, c.Key} }

// siblings reports whether two claims can be votes for one grant.
func (t *tracker) siblings(a, b *evidence.Claim) bool {
	if a.Value == b.Value {
		return a.Key == b.Key || evidence.Family(a.Key) == evidence.Family(b.Key)
	}
	// Each server may get a token of its own. The votes then come from one round of one actor.
	first, second := a.Request, b.Request
	if second.Number < first.Number {
		first, second = second, first
	}
	if a.Key != b.Key || first.Service == second.Service || first.Shape != second.Shape || !t.log.Continues(second, first) {
		return false
	}
	return !slices.ContainsFunc(t.requests[first.Number:second.Number-1], func(r *evidence.Request) bool {
		sameServer := r.Service == first.Service || r.Service == second.Service
		return sameServer && r.Shape == first.Shape && !r.Failed && slices.Contains(r.Keys, a.Key)
	})
}

// claimsFor returns the claims that support an attempt, at most one for each
// slot. They need not be live any more, and the program need not have seen
// their replies: it may have read its own key back.
func (t *tracker) claimsFor(u *use) []*evidence.Claim {
	var candidates []*evidence.Claim
	for _, c := range slices.Backward(t.claims) {
		if t.supports(c, u) {
			candidates = append(candidates, c)
		}
	}
	slices.SortStableFunc(candidates, func(a, b *evidence.Claim) int {
		return cmp.Or(t.likeness(b, u)-t.likeness(a, u), len(a.Key)-len(b.Key))
	})
	var claims []*evidence.Claim
	for _, c := range candidates {
		sameSlot := func(other *evidence.Claim) bool { return slotOf(other) == slotOf(c) }
		if t.siblings(candidates[0], c) && !slices.ContainsFunc(claims, sameSlot) {
			claims = append(claims, c)
		}
	}
	return claims
}

// holderOf returns the oldest active use that has a claim, or nil.
func (t *tracker) holderOf(c *evidence.Claim) *use {
	if i := slices.IndexFunc(t.active, func(u *use) bool { return slices.Contains(u.Claims, c) }); i >= 0 {
		return t.active[i]
	}
	return nil
}

// isLateVote reports whether a claim is a slow server's vote for a hold that has begun without it.
func (t *tracker) isLateVote(u *use, c *evidence.Claim) bool {
	if !c.Request.Sent.Before(u.From) || c.Request.Caller.Thread != u.Thread || len(u.Claims) == 0 || !t.siblings(u.Claims[0], c) {
		return false
	}
	return u.sent(c.Request) || !slices.ContainsFunc(u.Claims, func(own *evidence.Claim) bool { return slotOf(own) == slotOf(c) })
}

// supports reports whether a claim can be the grant of an attempt.
func (t *tracker) supports(c *evidence.Claim, u *use) bool {
	switch {
	case c.Surrendered() || c.Request.Executed.Before(u.Attempted) && !c.LiveAt(u.Attempted):
		return false
	case t.program.Unmarked && c.Key != u.Lock:
		return false
	case c.Traits.LibraryRenews && !c.Request.Received.Happened() && !u.sent(c.Request): // Another job's session has lost that reply.
		return false
	case len(t.program.Lock) > 0 && !t.program.Lock.Match(c.Key) || t.program.Helpers.Match(c.Key):
		return false
	case slices.ContainsFunc(t.active, func(other *use) bool { return other.Lock != u.Lock && slices.Contains(other.Claims, c) }):
		return false
	}
	touched := false
	for _, r := range t.requests[u.since:] {
		if r.Service != c.Request.Service || !slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool { return e.Key == c.Key }) {
			continue
		}
		retries := r != c.Request && r.Shape == c.Request.Shape && t.log.Continues(r, c.Request)
		if retries && r.Received.Happened() && c.Ended.Before(r.Executed) {
			return false // Its actor has found the claim gone.
		}
		touched = true
	}
	return touched
}

// likeness scores how much a claim looks like the grant of an attempt. Each
// trait outweighs all that follow it.
func (t *tracker) likeness(c *evidence.Claim, u *use) (score int) {
	for _, trait := range []bool{
		t.isLockKey(c.Key),
		c.TTL > 0 || c.Conditional,
		strings.Contains(c.Key, u.Lock),
		u.sent(c.Request),
		c.Conditional,
		!c.Counter,
		c.TTL > 0,
		t.holderOf(c) == nil,
	} {
		if score *= 2; trait {
			score++
		}
	}
	return score
}

// voters returns the number of independent servers that vote on a key: those
// that the options name, or else those that have been asked for it in this run.
func (t *tracker) voters(key string) int {
	return max(len(t.program.Voters), len(t.keys.asked[key]))
}

func (t *tracker) hasQuorum(claims []*evidence.Claim) bool {
	return len(claims) > 0 && len(claims) > t.voters(claims[0].Key)/2
}

// lostQuorum reports whether a majority of the slots has refused the hold.
func (t *tracker) lostQuorum(u *use) bool {
	slots := map[slot]bool{}
	for _, c := range u.Claims {
		slots[slotOf(c)] = true
	}
	return len(u.refused) > max(len(slots), t.voters(u.Claims[0].Key))/2
}

// lease is the TTL that a request has given a claim.
type lease struct {
	claim   *evidence.Claim
	request *evidence.Request
	ttl     time.Duration
}

func (l lease) end() time.Duration {
	if l.ttl == 0 {
		return history.Forever
	}
	return l.request.Sent.At + l.ttl
}

// promise returns what the servers have promised with the claims, as far as the
// program has been told. If it was told of too few, what they did counts.
func (t *tracker) promise(u *use, claims []*evidence.Claim) models.Grant {
	if len(claims) == 0 {
		return models.Grant{}
	}
	var told, actual []lease
	for _, c := range claims {
		if l, ok := t.confirmed[c]; ok {
			told = append(told, lease{c, l.request, cmp.Or(l.ttl, u.statedTTL)})
		}
		actual = append(actual, lease{c, c.Refresh, cmp.Or(c.TTL, u.statedTTL)})
	}
	voters := t.voters(claims[0].Key)
	if len(told) <= voters/2 {
		told = actual
	}
	grant, anchor := majorityLease(told, voters)
	if grant.Term > 0 {
		grant.Deadline = &models.Deadline{Clock: clock.Monotonic, Reading: t.sentAt[anchor.Number-1] + grant.Term - grant.Allowance}
	}
	return grant
}

// majorityLease returns the grant that lasts as long as a majority of the
// voters has the key, and the request that it is counted from.
func majorityLease(leases []lease, voters int) (models.Grant, *evidence.Request) {
	slices.SortStableFunc(leases, func(a, b lease) int { return cmp.Compare(b.end(), a.end()) })
	grant := models.Grant{Value: leases[0].claim.Value}
	var deciding lease
	for _, l := range leases {
		if slices.Contains(grant.Votes, l.request.Server) {
			continue
		}
		if grant.Votes = append(grant.Votes, l.request.Server); len(grant.Votes) <= voters/2+1 {
			deciding = l
		}
	}
	slices.Sort(grant.Votes)
	grant.Term, grant.Anchor = deciding.ttl, deciding.request.Sent.At
	traits := deciding.claim.Traits
	grant.Allowance = min(traits.DriftAllowance(grant.Term, len(grant.Votes)), grant.Term)
	if traits.Quorum == evidence.Consensus {
		grant.Votes = nil
	}
	return grant, deciding.request
}
