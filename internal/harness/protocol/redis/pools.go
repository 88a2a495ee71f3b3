package redis

import (
	"cmp"
	"iter"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/simulator/redistap"
)

// The claims on a pool are what is missing from its key. So no expiry or loss of that ends them, but only a refill.

// applyToPool is apply for a pool of some size.
func (k *key) applyToPool(r *evidence.Request, access redistap.Access, now evidence.Moment, size int) {
	c := change{Access: access, key: k, request: r, now: now}
	c.present = slices.DeleteFunc(slices.Clone(k.claims), func(x *claim) bool { return !x.Borrowed })
	added := freeIn(c.After) - freeIn(c.Before)
	if added == 0 {
		r.Effects = append(r.Effects, evidence.Effect{Kind: evidence.Read, Key: c.Key, Ambiguous: true})
		return
	}
	earlier := len(r.Changes)
	c.recordChanges()
	tokens := tokensOf(r.Changes[earlier:])
	switch {
	case added > 0:
		c.refill(tokens, added, size)
	case c.takes() || c.increments():
		c.lend(tokens[0])
	}
	c.recordWrites()
}

// freeIn returns the number of permits in a state of a pool.
func freeIn(s redistap.State) int { return cmp.Or(len(s.Items), len(s.Members), int(number(s.Value))) }

// tokensOf returns the entry that each change adds or removes. For a number that is "".
func tokensOf(changes []evidence.Change) (tokens []string) {
	for _, x := range changes {
		tokens = append(tokens, x.Entry())
	}
	return tokens
}

func (c *change) lend(token string) {
	c.After.TTL = 0
	x := c.grant(nil)
	x.Value, x.Borrowed, x.Conditional, x.Counter = token, true, true, c.increments()
}

// refill ends the sender's claims on the tokens that it adds. If it adds more than the pool has room for, it takes those from others.
func (c *change) refill(tokens []string, added, size int) {
	matches := func(x *claim) bool { return slices.Contains(tokens, x.Value) }
	isOwn := func(x *claim) bool { return c.owns(x) && matches(x) }
	isTasks := func(x *claim) bool { return isOwn(x) && c.request.Caller.Continues(x.Request.Caller) }
	for range added {
		newestFirst := slices.Backward(c.present) // A lost reply may have left it an older one.
		x := cmp.Or(firstOf(newestFirst, isTasks), firstOf(newestFirst, isOwn))
		if x == nil && freeIn(c.After)+len(c.present) > size {
			oldestFirst := slices.All(c.present)
			x = cmp.Or(firstOf(oldestFirst, matches), firstOf(oldestFirst, func(*claim) bool { return added >= size }))
		}
		if x == nil {
			return
		}
		c.removeIf(func(other *claim) bool { return other == x })
	}
}

// firstOf returns nil if no claim matches.
func firstOf(claims iter.Seq2[int, *claim], matches func(*claim) bool) *claim {
	for _, x := range claims {
		if matches(x) {
			return x
		}
	}
	return nil
}

func (c *conn) poolSize(key string) int {
	if c.client.Role() != protocol.Subject {
		return 0
	}
	return protocol.PoolSize(c.client.Options(), key)
}
