package declared

import (
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// The real IDs of leases and sessions have no order, while those here have one. So this file follows them to the stores
// that might take one for a fencing token.

const (
	orderedID   = "a lease or session ID as a fencing token"
	storedID    = "the order of lease or session IDs"
	textVersion = "the order of resourceVersions of different lengths"
	unordered   = "real IDs have no order; for a token, use the revision, ModifyIndex or czxid of the lock's key"
)

// IDs is a list of each protocol that calls [IssueID].
var IDs = &List{
	Title: "behaviour of IDs",
	Entries: []Entry{
		{Support: Untested, Names: orderedID, Reason: unordered},
		{Support: Listed, Names: storedID, Reason: unordered, Faults: evidence.Overlaps, Assumption: "IDs are compared only for equality"},
	},
}

// Versions is a list of each protocol that calls [IssueVersion].
var Versions = &List{
	Title: "behaviour of versions",
	Entries: []Entry{
		{Support: Listed, Names: textVersion, Reason: "the program stores one as a string, and as strings 100 is less than 99; store a number",
			Faults: evidence.Races, Assumption: "versions are compared as numbers"},
	},
}

type issuedIDs struct {
	spellings []string
	// versions holds strings of JSON. Without its quotes, a version would look like any small number.
	versions []string
}

// IssueVersion notes a counter that a program has been sent as a string.
func IssueVersion(w *sim.World, version string) {
	issued := sim.PerRun[issuedIDs](w)
	issued.versions = append(issued.versions, strconv.Quote(version))
}

// IssueID notes the ways in which a program may write a new ID.
func IssueID(w *sim.World, spellings ...string) {
	issued := sim.PerRun[issuedIDs](w)
	issued.spellings = append(issued.spellings, spellings...)
}

// CheckIDs reports an ID or a version among the values of a request. Orders means that the server may compare them by size.
// Otherwise only the program could, after reading them back.
func CheckIDs(w *sim.World, u Use, orders bool, values ...string) {
	isSent := func(id string) bool {
		return slices.ContainsFunc(values, func(value string) bool { return strings.Contains(value, id) })
	}
	issued := sim.PerRun[issuedIDs](w)
	Versions.CheckIf(slices.ContainsFunc(issued.versions, isSent), u, textVersion)
	isUsed := slices.ContainsFunc(issued.spellings, isSent)
	IDs.CheckIf(isUsed && orders, u, orderedID)
	IDs.CheckIf(isUsed && !orders, u, storedID)
}
