package etcd

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A range depends on more keys than it returns: those that it counts or compares, and those that do not exist yet.
// This file adds them to its reads, so that a check of a prefix conflicts with a write below it.

func (c *conn) recordRanges(m *member, r *evidence.Request, t transaction, o outcome) {
	for _, made := range o.changes {
		for _, earlier := range c.cluster.ranges {
			if !made.before.exists() && earlier.contains(made.after.key) {
				c.recordUnreturned(earlier.Request, made.after)
			}
		}
	}
	for _, condition := range t.conditions {
		c.recordRange(m, access{r, condition.span})
	}
	for _, result := range o.results {
		if result.kind == opRange {
			c.recordRange(m, access{r, result.span})
		}
	}
}

func (c *conn) recordRange(m *member, read access) {
	if read.end == "" {
		return
	}
	for _, kv := range m.keys.within(read.span) {
		c.recordUnreturned(read.Request, kv)
	}
	isRepeated := func(a access) bool {
		return a.Client == read.Client && a.span == read.span && a.Caller.Thread == read.Caller.Thread
	}
	c.cluster.ranges = append(slices.DeleteFunc(c.cluster.ranges, isRepeated), read)
}

// recordUnreturned leaves out the keys that may be claims, which the ledger follows.
func (c *conn) recordUnreturned(r *evidence.Request, kv keyValue) {
	if kv.lease == 0 && !c.isLock(kv.key) && !r.HasOn(func(key string) bool { return key == kv.key }, evidence.Read) {
		r.Effects = append(r.Effects, evidence.Effect{Kind: evidence.Read, Key: kv.key, Blind: true})
	}
}
