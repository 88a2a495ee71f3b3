package declared

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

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

// The kinds of version for [IssueVersion].
const (
	ResourceVersion = "the order of resourceVersions of different lengths"
	ConsulIndex     = "the order of Consul indexes of different lengths"
	EtcdRevision    = "the order of etcd revisions of different lengths"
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
		{Support: Listed, Names: ResourceVersion + "," + ConsulIndex + "," + EtcdRevision,
			Reason: "the program stores one as a string, and as strings 100 is less than 99; store or compare it as a number",
			Faults: evidence.Races, Assumption: "versions are compared as numbers"},
	},
}

type issuedIDs struct {
	spellings []string
	versions  []version
	// judged is the set of the requests that checkBareVersion has seen, and stored holds by shape the first version that it has found.
	judged map[clientShape]bool
	stored map[string]string
}

type version struct {
	receiver   Client
	kind, text string
}

type clientShape struct {
	client Client
	shape  string
}

// IssueVersion notes a counter that a program has been sent, and may store as a fencing token.
func IssueVersion(w *sim.World, to Client, kind, text string) {
	issued := sim.PerRun[issuedIDs](w)
	if v := (version{to, kind, text}); !slices.Contains(issued.versions, v) {
		issued.versions = append(issued.versions, v)
	}
}

// IssueID notes the ways in which a program may write a new ID.
func IssueID(w *sim.World, spellings ...string) {
	issued := sim.PerRun[issuedIDs](w)
	issued.spellings = append(issued.spellings, spellings...)
}

// CheckIDs reports an ID or a version among the values of a request. Orders means that the server may compare them by size.
// Otherwise only the program could, after reading them back.
func CheckIDs(w *sim.World, u Use, orders bool, values ...string) {
	notifyObservers(w, u, values)
	isSent := func(id string) bool {
		return slices.ContainsFunc(values, func(value string) bool { return strings.Contains(value, id) })
	}
	issued := sim.PerRun[issuedIDs](w)
	issued.checkQuotedVersions(u, values)
	if !orders && u.Request != nil && len(issued.versions) > 0 {
		issued.checkBareVersion(u, u.Request.Shape, values)
	}
	isUsed := slices.ContainsFunc(issued.spellings, isSent)
	IDs.CheckIf(isUsed && orders, u, orderedID)
	IDs.CheckIf(isUsed && !orders, u, storedID)
}

// CheckField is [CheckIDs] for the new value of a field that holds only text. The field, with # for what varies in the name of its
// object, takes the place of the request's shape: one request may create the object, and another may leave the field as it is.
func CheckField(w *sim.World, u Use, field, value string) {
	issued := sim.PerRun[issuedIDs](w)
	issued.checkQuotedVersions(u, []string{value})
	issued.checkBareVersion(u, field, []string{value})
}

func (issued *issuedIDs) checkQuotedVersions(u Use, values []string) {
	for _, v := range issued.versions {
		isQuoted := func(value string) bool { return strings.Contains(value, strconv.Quote(v.text)) }
		Versions.CheckIf(slices.ContainsFunc(values, isQuoted), u, v.kind)
	}
}

// checkBareVersion reports a version in plain text, where it looks like any small number. To tell it from a counter or a
// constant, two clients must each send their own in their first request of one shape.
func (issued *issuedIDs) checkBareVersion(u Use, shape string, values []string) {
	if issued.judged == nil {
		issued.judged, issued.stored = map[clientShape]bool{}, map[string]string{}
	}
	id := clientShape{u.Client, shape}
	if issued.judged[id] {
		return
	}
	issued.judged[id] = true
	var words []string
	for _, value := range values {
		if !strings.ContainsAny(value, " {[") { // In SQL and JSON it is a number.
			words = append(words, strings.FieldsFunc(value, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })...)
		}
	}
	for _, v := range issued.versions {
		if v.receiver == u.Client && slices.Contains(words, v.text) {
			issued.stored[id.shape] = cmp.Or(issued.stored[id.shape], v.text)
			Versions.CheckIf(issued.stored[id.shape] != v.text, u, v.kind)
			return
		}
	}
}
