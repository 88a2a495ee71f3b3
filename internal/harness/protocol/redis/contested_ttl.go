package redis

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// A command that only sets the TTL of data is no write here: no rival is timed for it, and no outcome includes it. That matters
// if other code gives the key another TTL, as when a payment keeps an order that a visit has found unpaid, and lets expire.

// ttlChange is a request that has replaced or removed the TTL of data.
type ttlChange struct {
	request *evidence.Request
	// ttl is 0 for none.
	ttl time.Duration
	// isBare means that it changes nothing else and checks nothing, and onlyIfSet that it has the option XX.
	isBare, onlyIfSet bool
}

// overrides reports whether a change could come late and undo another.
func (x ttlChange) overrides(other ttlChange) bool {
	own, others := x.request.Hold, other.request.Hold
	sharesLock := own != nil && others != nil && own.Lock == others.Lock
	isSpared := x.onlyIfSet && other.ttl == 0
	return x.isBare && !sharesLock && !isSpared && x.request.Signature() != other.request.Signature() && x.ttl != other.ttl
}

// ttlChanges holds the last change by each line of code, by key.
type ttlChanges struct{ byKey map[string][]ttlChange }

// checkContestedTTL reports a key whose TTL depends on the order of two requests. Created means that the client has just written
// the key without a TTL, so that the command completes that write.
func (c *conn) checkContestedTTL(r *evidence.Request, a redistap.Access, isAlone, created bool) {
	onlyTTL := onlySetsTTL(a.Name)
	replacesTTL := a.Before.TTL > 0 && a.After.TTL != a.Before.TTL
	if !a.Modified || !a.After.Exists || !onlyTTL && !replacesTTL || created {
		return
	}
	has := func(option string) bool { return slices.Contains(namedOptions(a.Name, a.Args), a.Name+" "+option) }
	compares := has("NX") || has("GT") || has("LT")
	change := ttlChange{request: r, ttl: a.After.TTL.Round(time.Second), onlyIfSet: has("XX"),
		isBare: onlyTTL && isAlone && !compares && !slices.Contains(c.watched, a.Key)}
	known := sim.PerRun[ttlChanges](c.client.Process().World())
	if known.byKey == nil {
		known.byKey = map[string][]ttlChange{}
	}
	for _, other := range known.byKey[a.Key] {
		behaviours.CheckIf(change.overrides(other), declared.Use{Client: c.client, Request: r}, contestedTTL)
		behaviours.CheckIf(other.overrides(change), declared.Use{Client: c.client, Request: other.request}, contestedTTL)
	}
	isSameCode := func(other ttlChange) bool { return other.request.Signature() == r.Signature() }
	known.byKey[a.Key] = append(slices.DeleteFunc(known.byKey[a.Key], isSameCode), change)
}
