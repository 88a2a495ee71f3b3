package raftconn

import (
	"slices"
	"strings"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

// This file finds the values that reach a server's limit only after more operations than a run has.

// GrowingValue declares what [Conn.KeepsGrowing] finds, under a protocol's name for that and with its limit.
func GrowingValue(name, limit string) declared.Entry {
	return declared.Entry{Support: declared.Listed, Names: name,
		Reason: "each copy adds to it, and a real server refuses every write beyond " + limit + "; remove old items, or store each apart",
		Faults: []string{"contention"}, Assumption: "no value outgrows the server's limit"}
}

// extenders holds the first client that has added to each key.
type extenders struct{ declared.Scopes }

// KeepsGrowing is for each write, and reports whether a second client adds words to some data. One alone may only fill in a record.
func (c *Conn) KeepsGrowing(w Write) bool { return KeepsGrowing(c.Client, w) }

// KeepsGrowing is [Conn.KeepsGrowing] for a protocol with connections of its own.
func KeepsGrowing(client protocol.Client, w Write) bool {
	if client.Role() != protocol.Subject || len(w.After) <= len(w.Before) || client.IsLock(w.Key) || !client.Protects(w.Key) {
		return false
	}
	p := client.Process()
	before, after := word.FindAllString(w.Before, -1), word.FindAllString(w.After, -1)
	grows := len(after) > len(before) || len(after) == len(before) && !slices.EqualFunc(before, after, isNoLonger)
	return grows && sim.PerRun[extenders](p.World()).Differs(w.Key, p.Name()) && w.Before != "" // A recreated key has not grown.
}

// isNoLonger reports false for a word that has gained a part at either end, as a list does that is joined by dots.
func isNoLonger(before, after string) bool {
	if added, extends := strings.CutPrefix(after, before); extends && added != "" {
		return word.FindString(added) == added
	}
	added, extends := strings.CutSuffix(after, before)
	return !extends || word.FindString(added) == added
}
