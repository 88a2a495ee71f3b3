package mongodb

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
)

// Upserts take turns here. On a real server two at once both find nothing, and both insert unless an index refuses one.

// upsert is one that has inserted a document, which an index protects.
type upsert struct {
	client string
	at     time.Duration
}

// noteUpsert reports the document that an upsert has inserted.
func (d *driver) noteUpsert(c *collection, s dialect.Statement, doc bson.D) error {
	unique, err := d.refusesTwin(c, s, doc)
	if err != nil {
		return err
	}
	var sought []string
	if unique {
		c.upserts[document.Text(doc)] = upsert{d.Current().Client, d.monotonic}
	} else {
		d.Current().Compound = true
		for _, field := range dialect.Equalities(s.Filter) {
			sought = append(sought, dialect.Column(field.Key))
		}
	}
	d.noteChange(c, s, nil, doc, sought...)
	return nil
}

// refusesTwin reports whether a unique index keeps out a second document that the same filter finds.
func (d *driver) refusesTwin(c *collection, s dialect.Statement, doc bson.D) (bool, error) {
	for _, index := range c.uniqueIndexes() {
		paths := pathsOf(index)
		key := document.Only(dialect.Equalities(s.Filter), paths...)
		hasText := slices.ContainsFunc(paths, func(path string) bool { return document.Get[string](key, path) != "" })
		if len(key) < len(paths) || hasText && c.strengthOf(s.Options) < c.strengthOf(index) {
			continue
		}
		partial := document.Get[bson.D](index, "partialFilterExpression")
		if len(partial) == 0 {
			return true, nil
		}
		indexed, err := d.find(c, document.Of("$and", bson.A{document.Only(doc, "_id"), partial}), nil)
		if err != nil || len(indexed) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// strengthOf returns how finely a query or an index tells texts apart.
func (c *collection) strengthOf(options bson.D) int64 {
	const caseSensitive = 3
	if !document.Has(options, "collation") {
		options = c.options
	}
	return cmp.Or(document.Int(document.Get[bson.D](options, "collation"), "strength"), caseSensitive)
}

// checkCollision is for an upsert that has found a document. If a rival has just inserted that, it might have collided instead.
// The server then tries again only if the filter is exactly the key of the index that has refused it, and compares as that does.
func (d *driver) checkCollision(c *collection, s dialect.Statement, found bson.D) {
	call := d.Current()
	first, isUpserted := c.upserts[document.Text(found)]
	isLocked := call.Hold != nil && !call.Hold.Shared
	if !isUpserted || first.client == call.Client || d.monotonic-first.at > time.Second || isLocked || d.execution.inTransaction {
		return
	}
	fixed := dialect.Equalities(s.Filter)
	key := c.uniqueKeyIn(fixed)
	refusesFirst := document.Has(key, "_id") || len(c.uniqueIndexes()) == 2
	retries := len(key) == len(fixed) && dialect.Conditions(s.Filter) == len(fixed) && refusesFirst && !s.Multi
	behaviours.CheckIf(!retries || !c.matchesIndexEntry(s, key), d.use(), upsertCollision)
}

// matchesIndexEntry reports whether the server can tell from a refused entry that it is the key of a filter. It cannot for an array, which
// has several, nor under two collations. A collection's default one defeats it too.
func (c *collection) matchesIndexEntry(s dialect.Statement, key bson.D) bool {
	collationOf := func(options bson.D) string {
		return document.Text(document.Only(document.Get[bson.D](options, "collation"), "locale")) + fmt.Sprint(c.strengthOf(options))
	}
	isArray := func(e bson.E) bool { return document.Get[bson.A](key, e.Key) != nil }
	i := slices.IndexFunc(c.uniqueIndexes(), func(index bson.D) bool { return len(document.Only(key, pathsOf(index)...)) == len(key) })
	return !slices.ContainsFunc(key, isArray) && !document.Has(c.options, "collation") &&
		collationOf(s.Options) == collationOf(c.uniqueIndexes()[i])
}
