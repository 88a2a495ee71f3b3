package evidence

import (
	"strings"
	"time"
)

// EffectKind is what a server did to a key.
type EffectKind uint8

// The kinds of effect. A protocol does not know which keys are locks, so it
// reports a change both as its effect on claims and as a Write.
const (
	// Read means that the request looked at the key, or tried in vain to change it.
	Read EffectKind = iota + 1
	// Grant means that the sender got a new claim.
	Grant
	// Renew means that a claim, which may be another client's, got a new expiry.
	Renew
	// Remove means that a claim, which may be another client's, was deleted or replaced.
	Remove
	// Write means that the value changed.
	Write
)

// Effect is one thing that a server did for a request.
type Effect struct {
	Kind EffectKind
	Key  string

	// Claim is set for Grant, Renew and Remove.
	Claim *Claim
	// TTL is the claim's TTL after the request, or 0 for none.
	TTL time.Duration
	// Expires is when the claim would have expired without the request.
	Expires time.Duration
	// Age is the time since the claim's owner last set or renewed it.
	Age time.Duration
	// ByAge marks a Remove that would take any claim of that age, as an expiry does.
	ByAge bool
	// Since is the sender's earlier request that TTL counts from, or nil for this one.
	Since *Request

	// Blind marks a Read that does not return the value, such as a refused write.
	Blind bool
	// Ambiguous marks a Read that finds the key or counts its members, and whose reply would be the same whoever owned it.
	Ambiguous bool
	// TimeLeft marks a Read of the key's remaining TTL.
	TimeLeft bool
	// Absent marks a Read that finds no such key, if the protocol knows.
	Absent bool
	// Field narrows a Read or a Write to a part of the key's value.
	Field string
	// Relative marks a Write that the server computed from the current value,
	// such as an increment. It cannot lose an update.
	Relative bool
	// Conditional marks a Write that the server made only after checking the current value.
	Conditional bool
	// ByVersion marks one whose check is of a number that the server raises with each Write, and that starts over with a new record.
	ByVersion bool
	// Queried marks a Write to a row that another query of the same request has read.
	Queried bool
	// Appends marks a Write that adds up if it is repeated: a POST, an insert or a push.
	Appends bool
	// Takes marks a Write that hands the next item of a collection to the sender, as a queue does with a job.
	Takes bool
	// Count is how many items it takes, if it may be more than one.
	Count int
	// Saves marks a Write that hands the value which it replaces to the sender, or to another key.
	Saves bool
	// Upkeep marks what a consumer does to its queue besides taking jobs: it declares it, polls it or acknowledges a job.
	Upkeep bool
	// Deletes marks a Write that removes the value.
	Deletes bool
	// Value is what a Write has stored or appended, if the protocol knows.
	Value string
	// API names the kind of API, such as GraphQL, if the meaning of the request is in a body that nothing here understands.
	API string
	// IdempotencyKey is what lets the receiver drop a repeat of the Write, or empty.
	IdempotencyKey string
	// Basis is set for a Write by a protocol that tracks the values that clients
	// read. Otherwise the order of reads and writes has to tell.
	Basis *Basis
	// Recorded means that the Write is in the history and that Data is set. The
	// process does both, unless the protocol has.
	Recorded bool
	// Data marks a Write to application data.
	Data bool
	// Declared marks a Write to data that the user has declared to be protected.
	Declared bool
}

// IsExternal reports whether the effect is on an HTTP host.
func (e Effect) IsExternal() bool { return strings.HasPrefix(e.Key, "http://") }

// Basis is what a client knew of a value that it has replaced.
type Basis struct {
	// Read is the request that read the value, or nil for a blind write.
	Read *Request
	// Outdated means that the value had changed since.
	Outdated bool
}

// BasedOn returns the read from which a write of the request was computed, or
// nil. What a client read under an earlier hold does not count.
func (r *Request) BasedOn(write Effect) *Request {
	if b := write.Basis; b != nil && b.Read != nil && (b.Read.Hold == nil || r.Hold == nil || b.Read.Hold == r.Hold) {
		return b.Read
	}
	return nil
}
