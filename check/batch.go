package check

import "slices"

// batchSize is the number of operations at which a batch is full. A simulated run is one batch.
const batchSize = 4096

// batch holds everything that was done to some of the locks. A history is linearizable if each lock
// is, so batches are checked one at a time, and only the largest decides how much memory that takes.
type batch struct {
	// operations and grants are in the same order as in the Record.
	operations []*operation
	grants     []*grant
}

// split distributes the locks over batches, each of which takes locks until it has size operations.
func (r *Record) split(size int) {
	// A grant that is not tied to one lock could be needed in two batches.
	untied := func(o *operation) bool { return o.grant != nil && o.grant.lock != o.lock }
	if len(r.operations) <= size || len(r.locks) == 1 || slices.ContainsFunc(r.operations, untied) {
		r.batches = append(r.batches[:0], batch{r.operations, r.grants})
		return
	}
	operationsOn := make([]int32, len(r.locks))
	for _, o := range r.operations {
		operationsOn[o.lock]++
	}
	r.batches = r.batches[:0]
	batchOf, filled := make([]int32, len(r.locks)), 0
	for lock, count := range operationsOn {
		batchOf[lock] = int32(len(r.batches))
		if filled += int(count); filled >= size || lock == len(r.locks)-1 {
			r.batches = append(r.batches, batch{make([]*operation, 0, filled), make([]*grant, 0, filled)})
			filled = 0
		}
	}
	for _, o := range r.operations {
		b := &r.batches[batchOf[o.lock]]
		b.operations = append(b.operations, o)
	}
	for _, g := range r.grants {
		if g.lock != none { // Otherwise no operation refers to it.
			b := &r.batches[batchOf[g.lock]]
			b.grants = append(b.grants, g)
		}
	}
}
