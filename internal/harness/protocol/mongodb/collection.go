package mongodb

import (
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/sqldb"
)

// collection is one that the current run has named. It need not exist.
type collection struct {
	*sqldb.Table
	definition
	// known holds the table's columns.
	known map[string]bool
	// fields holds the options in its definition, which a set-up may have sent.
	fields []string
	// upserts holds them by the text of their documents.
	upserts map[string]upsert
	// scans is by client.
	scans map[string]scan
	// rangeWrites and moves hold the last of each kind from each client.
	rangeWrites []rangeWrite
	moves       []move
	// extenders holds the first client that has added to each array or object, by its document and path.
	extenders declared.Scopes
	// hasLockedIDs means that a holder has inserted a document with an ObjectId.
	hasLockedIDs bool
	// written and redefined tell what a reset has to undo.
	written, redefined bool
}

func (db *instance) collectionNamed(table string) *collection {
	if i := slices.IndexFunc(db.collections, func(c *collection) bool { return c.Path == table }); i >= 0 {
		return db.collections[i]
	}
	c := &collection{known: map[string]bool{"_id": true}, upserts: map[string]upsert{}, scans: map[string]scan{}, Table: &sqldb.Table{
		OID: int64(len(db.tables)), Name: table, Path: table, Columns: []string{"_id"}, Key: []string{"_id"}, Schemaless: true,
	}}
	c.define(db.initial[table].definition)
	db.collections, db.tables = append(db.collections, c), append(db.tables, c.Table)
	return c
}

func (c *collection) define(d definition) {
	c.definition, c.Swept, c.NaturalKeys = d, "", nil
	c.fields = nil
	for _, command := range d.commands(c.Path) {
		c.fields = append(c.fields, fieldsOf(command)...)
	}
	for _, index := range c.uniqueIndexes()[1:] {
		var columns []string
		for _, path := range pathsOf(index) {
			columns = append(columns, dialect.Column(path))
		}
		c.NaturalKeys = append(c.NaturalKeys, columns)
	}
	if expiring := c.ttlIndexes(); len(expiring) > 0 {
		c.Swept, c.Lifetime = dialect.Column(expiring[0].path), expiring[0].lifetime
	}
}

// uniqueIndexes returns them with that of _id first.
func (c *collection) uniqueIndexes() []bson.D {
	unique := []bson.D{document.Of("key", document.Of("_id", 1))}
	for _, index := range c.indexes {
		if isUnique(index) {
			unique = append(unique, index)
		}
	}
	return unique
}

func isUnique(index bson.D) bool { return document.Int(index, "unique") != 0 }

func pathsOf(index bson.D) (paths []string) {
	for _, e := range document.Get[bson.D](index, "key") {
		paths = append(paths, e.Key)
	}
	return paths
}

// uniqueKeyIn returns those of some fields that identify one document, or nil.
func (c *collection) uniqueKeyIn(fields bson.D) bson.D {
	for _, index := range c.uniqueIndexes() {
		paths := pathsOf(index)
		if !slices.ContainsFunc(paths, func(path string) bool { return !document.Has(fields, path) }) {
			return document.Only(fields, paths...)
		}
	}
	return nil
}

// scansIndex reports whether a filter may be served by a range of an index. An update can move a document from the part that a real
// server has yet to scan into the part that it has passed, so that even a query for one document misses it.
func (c *collection) scansIndex(filter bson.D) bool {
	fixed := dialect.Equalities(filter)
	return c.uniqueKeyIn(fixed) == nil && slices.ContainsFunc(c.indexes, func(index bson.D) bool {
		paths := pathsOf(index)
		return dialect.Names(filter, paths[0]) && slices.ContainsFunc(paths, func(path string) bool { return !document.Has(fixed, path) })
	})
}

// noteInsert makes _id a natural key if a client has chosen it, so that a rival's insert may collide.
func (c *collection) noteInsert(doc bson.D, now time.Duration) {
	const freshness = 2 * time.Second // An ID has whole seconds, and has to travel.
	id, isObjectID := document.Get[any](doc, "_id").(bson.ObjectID)
	generated := isObjectID && (now-time.Duration(id.Timestamp().UnixNano())).Abs() <= freshness
	if !generated && !slices.ContainsFunc(c.NaturalKeys, func(key []string) bool { return slices.Equal(key, c.Key) }) {
		c.NaturalKeys = append(c.NaturalKeys, c.Key)
	}
}

// noteExpiryType forgets the TTL index if a document has a time there as a number or a text. The server expires only dates.
func (c *collection) noteExpiryType(doc bson.D) {
	if c.Swept == "" {
		return
	}
	switch valueAt(doc, c.ttlIndexes()[0].path).(type) {
	case string, int32, int64, float64:
		c.Swept = ""
	}
}

func valueAt(doc bson.D, path string) any {
	var value any = doc
	for name := range strings.SplitSeq(path, ".") {
		parent, _ := value.(bson.D)
		value = document.Get[any](parent, name)
	}
	return value
}

// rowOf returns a document as a row, and adds its columns to the table.
func (c *collection) rowOf(doc bson.D) sqldb.Row {
	if doc == nil {
		return nil
	}
	row := sqldb.Row{}
	for _, leaf := range document.Leaves(doc) {
		column := dialect.Column(leaf.Path)
		if !c.known[column] {
			c.known[column], c.Columns = true, append(c.Columns, column)
		}
		row[column] = leaf.Text
	}
	return row
}

// addsKey reports whether a change needs the check of a unique index.
func (c *collection) addsKey(before, after sqldb.Row) bool {
	for _, index := range c.uniqueIndexes() {
		for column, value := range after {
			isIndexed := func(path string) bool { return dialect.Covers(path, column) }
			if !slices.Equal(value, before[column]) && slices.ContainsFunc(pathsOf(index), isIndexed) {
				return true
			}
		}
	}
	return before == nil
}

func idOf(doc bson.D) string { return document.Text(document.Get[any](doc, "_id")) }
