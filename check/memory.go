package check

import "slices"

// forget empties r and keeps its memory for the next history: a search judges thousands.
func (r *Record) forget() {
	r.clientNames.Reset()
	r.lockNames.Reset()
	clear(r.sparseGrants)
	clear(r.keyOf)
	clear(r.chainEnds)
	clear(r.pending)
	*r = Record{
		keyed: r.keyed[:0], operations: r.operations[:0], grants: r.grants[:0], beliefs: r.beliefs[:0],
		clients: r.clients[:0], keys: r.keys[:0], batches: r.batches[:0], calls: r.calls[:0],
		faults: r.faults[:0], elections: r.elections[:0], strays: r.strays[:0], deeds: r.deeds[:0], ends: r.ends[:0],
		clientNames: r.clientNames, lockNames: r.lockNames, denseGrants: r.denseGrants[:0], sparseGrants: r.sparseGrants, keyOf: r.keyOf,
		chainEnds: r.chainEnds, pending: r.pending, unreleased: r.unreleased, heldWith: r.heldWith, states: r.states,
	}
}

// dropLeaseStates detaches the grants from the last lease, and frees its memory if that is large.
func (r *Record) dropLeaseStates() {
	for _, g := range r.grants {
		g.leaseState = nil
	}
	if r.count > maxPooledEvents {
		r.states = nil
	}
}

// next appends an item to a list, and returns it for the caller to overwrite. Items are allocated in
// blocks and wait behind the end of the list, where an earlier history may have left some too.
func next[T any](list *[]*T) *T {
	const maxBlock = 1024
	n := len(*list)
	if n == cap(*list) {
		*list = slices.Grow(*list, max(n, 4))
	}
	if spare := (*list)[n:cap(*list)]; spare[0] == nil {
		block := make([]T, min(len(spare), maxBlock))
		for i := range block {
			spare[i] = &block[i]
		}
	}
	*list = (*list)[:n+1]
	return (*list)[n]
}

// appendDoubling is append for lists that may get very long.
func appendDoubling[T any](list []T, item T) []T {
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list))
	}
	return append(list, item)
}

// zeroed returns n zero values, in the memory of list if they fit.
func zeroed[T any](list []T, n int) []T { return append(list[:0], make([]T, n)...) }
