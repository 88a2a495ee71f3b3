package mongodb

import (
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
)

// A write finds its documents in one step here. A real one yields during a long scan of an index, and a rival can then move a document
// into the part that it has passed. The write misses it, although it has matched all along.

// rangeWrite is a write outside a transaction whose filter may be served by a range of an index.
type rangeWrite struct {
	scan
	request *evidence.Request
}

// move is an update that has changed the place of a document in an index.
type move struct {
	before, after bson.D
	request       *evidence.Request
}

// noteRangeWrite is for each update or delete, whatever it finds.
func (d *driver) noteRangeWrite(c *collection, s dialect.Statement) {
	if !d.Observed() || d.execution.inTransaction || !c.scansIndex(s.Filter) {
		return
	}
	w := rangeWrite{scan{filter: s.Filter, options: s.Options}, d.Current().Request}
	c.rangeWrites = append(slices.DeleteFunc(c.rangeWrites, func(old rangeWrite) bool { return isRepeat(old.request, w.request) }), w)
	for _, m := range c.moves {
		d.checkPassing(c, w, m)
	}
}

// noteMove is for each change to a document.
func (d *driver) noteMove(c *collection, before, after bson.D) {
	hasMoved := func(index bson.D) bool { return differIn(pathsOf(index), before, after) }
	if before == nil || after == nil || !slices.ContainsFunc(c.indexes, hasMoved) {
		return
	}
	m := move{before, after, d.Current().Request}
	c.moves = append(slices.DeleteFunc(c.moves, func(old move) bool { return isRepeat(old.request, m.request) }), m)
	for _, w := range c.rangeWrites {
		d.checkPassing(c, w, m)
	}
}

// isRepeat reports whether a client has sent a request of one kind again. Only the last is kept, since each check asks the server.
func isRepeat(old, r *evidence.Request) bool {
	return old.Client == r.Client && old.Signature() == r.Signature()
}

// checkPassing reports a move towards the start of an index, within the result of a write. Any two copies could make them at once.
func (d *driver) checkPassing(c *collection, w rangeWrite, m move) {
	if a, b := w.request.Hold, m.request.Hold; a != nil && b != nil && a.Lock == b.Lock && !(a.Shared && b.Shared) {
		return
	}
	passes := func(index bson.D) bool {
		paths := pathsOf(index)
		mayGoEitherWay := len(w.sort()) > 0
		return dialect.Names(w.filter, paths[0]) && differIn(paths, m.before, m.after) &&
			(mayGoEitherWay || !d.sortsAhead(c, w.scan, document.Get[bson.D](index, "key"), m.before, m.after))
	}
	isMissed := slices.ContainsFunc(c.indexes, passes) && d.stillFinds(c, w.scan, m.before) && d.stillFinds(c, w.scan, m.after)
	use := d.use()
	use.Request = w.request
	behaviours.CheckIf(isMissed, use, passedDocument)
}
