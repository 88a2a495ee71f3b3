package redis

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// isGroupCommand reports whether a command is about the delivery of a stream's entries. It changes no data and makes no claim.
func isGroupCommand(name string) bool {
	return slices.Contains([]string{"XREADGROUP", "XACK", "XCLAIM", "XAUTOCLAIM", "XPENDING", "XGROUP", "XINFO"}, name)
}

// recordDelivery describes such a command. One that hands out entries takes jobs, as a pop does.
func (c *change) recordDelivery() {
	e := evidence.Effect{Kind: evidence.Read, Key: c.Key, Blind: true, Upkeep: true}
	if c.After.Deliveries > c.Before.Deliveries {
		e = evidence.Effect{Kind: evidence.Write, Key: c.Key, Relative: true, Takes: true}
	}
	c.request.Effects = append(c.request.Effects, e)
}
