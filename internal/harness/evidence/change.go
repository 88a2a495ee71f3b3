package evidence

import (
	"cmp"
	"slices"
)

// Change is what a request has made of one record. The changes of a run add up to the difference
// between its first data and its last, at no cost for the data that stays.
type Change struct {
	Kind RecordKind
	// Key is that of the request's [Write] effects.
	Key string
	// Member names a field of a hash or a member of a set, or is empty.
	Member string
	// Old and New are nil for a record that does not exist. Those of a row are JSON objects.
	Old, New *string
	// Increments means that the server has added to a number.
	Increments bool
}

// Entry returns the item or the member that the change adds or removes, or "".
func (c Change) Entry() string {
	if item := cmp.Or(c.Old, c.New); c.Kind == Item && item != nil {
		return *item
	}
	return c.Member
}

// RecordKind is how a record is found again.
type RecordKind uint8

// The kinds of record.
const (
	// Value is the content of a key, or of a member of one.
	Value RecordKind = iota
	// Row is a row or a document. Its key is that of its table, and if it has a primary key, a slash and that.
	Row
	// Item has no name. It is one of any number in a list, a stream, or the requests that a host has got.
	Item
)

// Visible returns when others could first see what a request has changed.
func (r *Request) Visible() Moment {
	if r.CommittedBy != nil && r.CommittedBy.Executed.Happened() {
		return r.CommittedBy.Executed
	}
	return r.Executed
}

// IsTable reports whether a key of a request is a whole table. A lock on another server may have the same name.
func (r *Request) IsTable(key string) bool {
	return slices.Contains(r.Scans, key) || slices.ContainsFunc(r.Changes, func(c Change) bool { return c.Kind == Row && c.Key == key })
}

// UsesLock reports whether a request names a key that isLock accepts, or has an effect on one.
func (r *Request) UsesLock(isLock func(key string) bool) bool {
	matches := func(key string) bool { return isLock(key) && !r.IsTable(key) }
	return slices.ContainsFunc(r.Keys, matches) || slices.ContainsFunc(r.Effects, func(e Effect) bool { return matches(e.Key) })
}
