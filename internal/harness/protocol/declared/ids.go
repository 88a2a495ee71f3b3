package declared

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// The real IDs of leases and sessions have no order, while those here have one. So this file follows them to the stores
// that might take one for a fencing token.

const (
	orderedID = "a lease or session ID as a fencing token"
	storedID  = "the order of lease or session IDs"
	unordered = "real IDs have no order; for a token, use the revision, ModifyIndex or czxid of the lock's key"
)

// IDs is a list of each protocol that calls [IssueID].
var IDs = &List{
	Title: "behaviour of IDs",
	Entries: []Entry{
		{Support: Untested, Names: orderedID, Reason: unordered},
		{Support: Listed, Names: storedID, Reason: unordered, Faults: evidence.Overlaps, Assumption: "IDs are compared only for equality"},
	},
}

type issuedIDs struct{ spellings []string }

// IssueID notes the ways in which a program may write a new ID.
func IssueID(w *sim.World, spellings ...string) {
	issued := sim.PerRun[issuedIDs](w)
	issued.spellings = append(issued.spellings, spellings...)
}

// CheckIDs reports an ID among the values of a request. Orders means that the server may compare them by size.
// Otherwise only the program could, after reading them back.
func CheckIDs(w *sim.World, u Use, orders bool, values ...string) {
	isUsed := slices.ContainsFunc(sim.PerRun[issuedIDs](w).spellings, func(id string) bool {
		return slices.ContainsFunc(values, func(value string) bool { return strings.Contains(value, id) })
	})
	IDs.CheckIf(isUsed && orders, u, orderedID)
	IDs.CheckIf(isUsed && !orders, u, storedID)
}
