package kubernetes

import (
	"fmt"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/models/raft"
	"locksim/sim"
)

// cluster is the state of a run.
type cluster struct {
	// stores holds the Leases by replica. A node that restarts has a new replica.
	stores map[raft.Replica]store
	// claims holds the claim of each Lease that has a holder.
	claims map[string]*evidence.Claim
	// versions is the set of those that each client has been sent, and events that of the Events' paths.
	versions map[sentVersion]bool
	events   map[string]bool
	// step is what an entry of the log adds to the version, or 0 until a copy with [sparseVersions] has connected. It holds for all
	// clients, so that versions grow.
	step        int64
	transitions transitions
}

type sentVersion struct{ client, version string }

func clusterOf(w *sim.World) *cluster {
	c := sim.PerRun[cluster](w)
	if c.stores == nil {
		*c = cluster{stores: map[raft.Replica]store{}, claims: map[string]*evidence.Claim{},
			versions: map[sentVersion]bool{}, events: map[string]bool{}}
	}
	return c
}

func (c *cluster) storeOf(n *raft.Node) store {
	if c.stores[n.Replica()] == nil {
		c.stores[n.Replica()] = store{}
	}
	return c.stores[n.Replica()]
}

// record sets the effects of a request. A Lease belongs to the client that last
// set its holder or renewed it, even if another client uses the same identity.
func (c *cluster) record(n *raft.Node, r *evidence.Request, before, after *lease, now evidence.Moment) {
	key := r.Keys[0]
	r.Effects = []evidence.Effect{{Kind: evidence.Read, Key: key}}
	if before == after {
		return
	}
	r.Effects = append(r.Effects, evidence.Effect{Kind: evidence.Write, Key: key, Value: after.payload(), Conditional: true})
	var ttl time.Duration
	if after.seconds != nil {
		ttl = time.Duration(*after.seconds) * time.Second
	}
	if claim := c.claims[key]; claim != nil {
		switch {
		case claim.Value != after.holder:
		case claim.Client() == r.Client:
			claim.RenewBy(r, now, ttl)
			return
		case before != nil && before.renewed == after.renewed && (now.At < claim.Expires || after.renewed != ""):
			// Another client has only edited the metadata. But a Lease without renewTime may have its time there.
			return
		}
		c.end(n, claim, r, after, now)
	}
	if after.holder != "" {
		claim := &evidence.Claim{Key: key, Value: after.holder, Traits: electorTraits, Request: r, Refresh: r, Conditional: true}
		claim.SetTTL(now.At, ttl)
		c.claims[key] = claim
		r.Effects = append(r.Effects, evidence.Effect{Kind: evidence.Grant, Key: key, Claim: claim, TTL: claim.TTL})
	}
}

// recordData completes the effects of an accepted write. The server skips one that changes nothing, but that is just what
// a lost increment looks like: it stores the number that a rival has stored.
func (c *conn) recordData(r *evidence.Request, l *lease) {
	key := r.Keys[0]
	if !c.recordsData || c.Client.IsLock(key) {
		return
	}
	if !r.Has(evidence.Write) {
		r.Effects = append(r.Effects, evidence.Effect{Kind: evidence.Write, Key: key, Conditional: true})
	}
	i := slices.IndexFunc(r.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Write })
	r.Effects[i].Value = fmt.Sprintf("holder=%q seconds=%d transitions=%d %s", l.holder, orZero(l.seconds), l.transitions, l.payload())
}

// end ends a claim. The server never expires a Lease, so the takeover of one
// whose duration has passed counts as its expiry.
func (c *cluster) end(n *raft.Node, claim *evidence.Claim, r *evidence.Request, after *lease, now evidence.Moment) {
	delete(c.claims, claim.Key)
	if claim.Ended = now; claim.Client() == r.Client || now.At < claim.Expires {
		claim.RemoveBy(r, now)
	}
	freed := history.Event{Kind: history.Freed, Lock: claim.Key, Value: claim.Value, Why: history.FreedOverwritten, Peer: r.Client}
	if after.holder == "" {
		freed.Why = history.FreedDeleted
	}
	n.Server().Record(freed)
}
