package sqldb

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// knowledge holds what each client has seen of the rows, to tell whether a write
// replaces a value that its client does not know.
type knowledge struct {
	views map[viewKey]view
	// misses holds the queries that found no row.
	misses []*Call
	// readers holds the calls that have returned each row of a schemaless table, under keys without a column.
	readers map[viewKey][]*Call
	// inserted holds the last committed insert of each row.
	inserted map[string]insertion
}

// viewKey identifies a column of a row as one client knows it.
type viewKey struct{ client, row, column string }

// view is the value that a client last saw, and the request that read it.
type view struct {
	value string
	read  *evidence.Request
}

type insertion struct {
	evidence.Moment
	client string
}

// learnFromReads notes what a finished call has shown its client.
func (k *knowledge) learnFromReads(c *Call) {
	if len(c.reads) == 0 && !c.Failed && c.verb() == "SELECT" || c.Reply == "SELECT 0" {
		k.misses = append(k.misses, c)
	}
	if !c.ReturnedRows {
		return
	}
	for _, read := range c.reads {
		if id := (viewKey{client: c.Client, row: read.key}); read.table.Schemaless {
			k.readers[id] = append(k.readers[id], c)
		}
		for _, column := range read.table.Columns {
			id := viewKey{c.Client, read.key, column}
			// A total does not update what the client has read of a single row.
			seen, known := k.views[id]
			summary := known && seen.read.Shape != c.Shape && c.Tokens.Aggregates()
			if !summary && c.Tokens.Returns(read.table.Name, column) {
				k.views[id] = view{read.Old.text(column), c.Request}
			}
		}
	}
}

// learnAbsence notes that a client has seen a row without a column, if it read the row before any row had that.
func (k *knowledge) learnAbsence(ch change, column string) {
	id := viewKey{ch.call.Client, ch.key, column}
	if _, known := k.views[id]; known {
		return
	}
	for _, c := range slices.Backward(k.readers[viewKey{client: id.client, row: id.row}]) {
		// A call that has returned a nested document has returned all that it may come to contain.
		for end := len(column); end > 0; end = strings.LastIndex(column[:end], ".") {
			if c.Tokens.Returns(ch.table.Name, column[:end]) {
				k.views[id] = view{read: c.Request}
				return
			}
		}
	}
}

// learnFromCommit notes that a client knows the values that it has written.
func (k *knowledge) learnFromCommit(ch change, now evidence.Moment) {
	if ch.Old == nil {
		k.inserted[ch.key] = insertion{now, ch.call.Client}
	}
	for _, write := range ch.writes {
		id := viewKey{ch.call.Client, ch.key, write.Field}
		// An increment does not tell the client what others have written.
		if seen, known := k.views[id]; known && (!write.Relative || ch.Old == nil || seen.value == ch.Old.text(write.Field)) {
			k.views[id] = view{ch.New.text(write.Field), seen.read}
		}
	}
}

// writeOf describes the write of a column. Earlier holds the changes that its
// transaction has made before.
func (k *knowledge) writeOf(ch change, column string, earlier []change) evidence.Effect {
	write := evidence.Effect{Kind: evidence.Write, Key: ch.key, Field: column, Basis: &evidence.Basis{},
		Value: ch.New.text(column), Appends: ch.Old == nil, Deletes: ch.New == nil}
	assigned, computed := ch.Tokens.Assigns(column)
	byTrigger := !assigned && ch.New != nil && ch.Tokens.Has("set")
	switch seen, known := k.views[viewKey{ch.call.Client, ch.key, column}]; {
	case ch.Old == nil || computed || byTrigger:
		write.Relative = true
	case ch.New == nil && len(ch.table.Key) == 0: // Nothing tells whether it is the row that the client has read.
		write.Relative = true
	case known:
		replacesSeen := func(own change) bool { return own.key == ch.key && own.Old.text(column) == seen.value }
		write.Basis = &evidence.Basis{Read: seen.read, Outdated: !replacesSeen(ch) && !slices.ContainsFunc(earlier, replacesSeen)}
	case assigned && ch.Tokens.Checks(column) || k.comparesAndSets(ch):
		write.Relative = true
	default:
		if miss := k.missedInsert(ch, column); miss != nil {
			write.Basis = &evidence.Basis{Read: miss, Outdated: true}
		}
	}
	// A condition that lets an outdated write pass has checked something else.
	write.Conditional = ch.Old != nil && !write.Basis.Outdated && (ch.checks(column) || k.comparesAndSets(ch))
	return write
}

// missedInsert returns the request with which the client of a change looked for
// the column before another client inserted the row, or nil.
func (k *knowledge) missedInsert(ch change, column string) *evidence.Request {
	insert, found := k.inserted[ch.key]
	if !found || insert.client == ch.call.Client {
		return nil
	}
	for _, c := range slices.Backward(k.misses) {
		if c.Client == ch.call.Client && c.Executed.Before(insert.Moment) && c.names(ch.table, ch.key) && c.Tokens.Returns(ch.table.Name, column) {
			return c.Request
		}
	}
	return nil
}

// comparesAndSets reports whether a change depends on a column, such as a
// version, that it advances and whose current value its client has read.
func (k *knowledge) comparesAndSets(ch change) bool {
	return slices.ContainsFunc(ch.table.Columns, func(column string) bool {
		seen, known := k.views[viewKey{ch.call.Client, ch.key, column}]
		advances := seen.value == ch.Old.text(column) && seen.value != ch.New.text(column)
		return known && advances && ch.checks(column)
	})
}
