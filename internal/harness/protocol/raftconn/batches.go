package raftconn

import (
	"slices"

	"locksim/internal/harness/protocol"
	"locksim/sim"
)

// This file finds the transactions that are as long as a backlog, which is short in a run.

type listing struct{ client, prefix string }

type listings struct{ keys map[listing][]string }

// NoteListing is for the keys that a client has found under a prefix, if no limit keeps them few.
func (c *Conn) NoteListing(prefix string, keys []string) {
	if c.Client.Role() != protocol.Subject {
		return
	}
	p := c.Client.Process()
	latest := sim.PerRun[listings](p.World())
	if latest.keys == nil {
		latest.keys = map[listing][]string{}
	}
	latest.keys[listing{p.Name(), prefix}] = keys
}

// CoversListing reports whether the keys of a transaction include all of such a listing, and that has had several.
func (c *Conn) CoversListing(keys []string) bool {
	p := c.Client.Process()
	isLeftOut := func(key string) bool { return !slices.Contains(keys, key) }
	for id, found := range sim.PerRun[listings](p.World()).keys { // The order cannot show.
		if id.client == p.Name() && len(found) > 1 && !slices.ContainsFunc(found, isLeftOut) {
			return true
		}
	}
	return false
}
