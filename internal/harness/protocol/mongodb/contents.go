package mongodb

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/sqldb"
)

// definition is a collection without its documents.
type definition struct {
	exists  bool
	options bson.D
	// indexes holds all but that of _id.
	indexes []bson.D
}

func (d definition) String() string {
	return fmt.Sprint(d.exists, document.Text(d.options), document.Text(document.Array(d.indexes)))
}

// contents is a whole collection.
type contents struct {
	definition
	docs []bson.D
}

// isInternal reports whether a database is the server's own.
func isInternal(database string) bool {
	return database == "admin" || database == "config" || database == "local"
}

func (db *instance) definitionOf(table string) (definition, error) {
	database, name, _ := strings.Cut(table, ".")
	found, err := db.all(document.Of("listCollections", 1, "filter", document.Of("name", name), "$db", database))
	if err != nil || len(found) == 0 {
		return definition{}, err
	}
	indexes, err := db.all(commandOn("listIndexes", table))
	indexes = slices.DeleteFunc(indexes, func(index bson.D) bool { return document.Get[string](index, "name") == "_id_" })
	return definition{true, document.Get[bson.D](found[0], "options"), indexes}, err
}

// tablesIn returns the collections of a database, in the order of their names.
func (db *instance) tablesIn(database string) (tables []string, err error) {
	found, err := db.all(document.Of("listCollections", 1, "nameOnly", true, "$db", database))
	for _, entry := range found {
		tables = append(tables, database+"."+document.Get[string](entry, "name"))
	}
	slices.Sort(tables)
	return tables, err
}

// snapshot returns all that the user's databases have now.
func (db *instance) snapshot() (map[string]contents, error) {
	reply, err := db.run(document.Of("listDatabases", 1, "nameOnly", true, "$db", "admin"))
	if err != nil {
		return nil, err
	}
	all := map[string]contents{}
	for _, entry := range document.List(reply, "databases") {
		database := document.Get[string](entry, "name")
		if isInternal(database) {
			continue
		}
		tables, err := db.tablesIn(database)
		if err != nil {
			return nil, err
		}
		for _, table := range tables {
			var c contents
			if c.definition, err = db.definitionOf(table); err != nil {
				return nil, err
			}
			if c.docs, err = db.all(commandOn("find", table)); err != nil {
				return nil, err
			}
			all[table] = c
		}
	}
	return all, nil
}

func (d definition) commands(table string) []bson.D {
	if !d.exists {
		return nil
	}
	commands := []bson.D{append(commandOn("create", table), d.options...)}
	if len(d.indexes) > 0 {
		commands = append(commands, commandOn("createIndexes", table, "indexes", document.Array(d.indexes)))
	}
	return commands
}

// insertions returns the commands that insert documents in their order, which is that of a query without an index.
func insertions(table string, docs []bson.D) (commands []bson.D) {
	const maxBytes = 1 << 20 // With one more document, this is still far from the limit of a message.
	for len(docs) > 0 {
		n := 0
		for size := 0; n < len(docs) && size < maxBytes; n++ {
			size += len(document.Text(docs[n]))
		}
		commands = append(commands, commandOn("insert", table, "documents", document.Array(docs[:n]), "bypassDocumentValidation", true))
		docs = docs[n:]
	}
	return commands
}

// Dump implements [sqldb.Instance].
func (db *instance) Dump() (string, error) {
	if err := db.Restart(); err != nil {
		return "", err
	}
	all, err := db.snapshot()
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, table := range slices.Sorted(maps.Keys(all)) {
		for _, command := range slices.Concat(all[table].commands(table), insertions(table, all[table].docs)) {
			line, err := bson.MarshalExtJSON(command, true, false)
			if err != nil {
				return "", err
			}
			// A saved run would take $name for a parameter.
			text.WriteString(strings.ReplaceAll(string(line), "$", `\u0024`) + "\n")
		}
	}
	return cmp.Or(text.String(), "\n"), nil // An empty schema would mean that nobody has connected.
}

// Load implements [sqldb.Reloadable].
func (db *instance) Load(schema string) (err error) {
	for table := range db.initial {
		if err := db.write(commandOn("drop", table)); err != nil {
			return err
		}
	}
	for i, line := range strings.Split(schema, "\n") {
		if err := db.loadLine(line); err != nil {
			return fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	db.initial, err = db.snapshot()
	return err
}

func (db *instance) loadLine(line string) error {
	if strings.TrimSpace(line) == "" {
		return nil
	}
	var command bson.D
	if err := bson.UnmarshalExtJSON([]byte(line), false, &command); err != nil {
		return err
	}
	fills := len(command) > 0 && slices.Contains([]string{"create", "createindexes", "insert"}, dialect.Name(command))
	if !fills || isInternal(document.Get[string](command, "$db")) || dialect.Unsupported(command) != "" {
		return fmt.Errorf("%.60s: want create, createIndexes or insert, as simrun test saves them", line)
	}
	return db.write(command)
}

func (db *instance) write(commands ...bson.D) error {
	for _, command := range commands {
		if _, err := db.run(document.With(command, "writeConcern", unreplicated), namespaceNotFound); err != nil {
			return err
		}
	}
	return nil
}

// Reset implements [sqldb.Instance].
func (db *instance) Reset() error {
	if err := db.Restart(); err != nil {
		return err
	}
	for _, c := range db.collections {
		table, initial := c.Path, db.initial[c.Path]
		var commands []bson.D
		switch {
		case c.redefined || c.written && !initial.exists:
			commands = append([]bson.D{commandOn("drop", table)}, initial.commands(table)...)
		case c.written:
			commands = []bson.D{commandOn("delete", table, "deletes", bson.A{document.Of("q", bson.D{}, "limit", 0)})}
		default:
			continue
		}
		if err := db.write(append(commands, insertions(table, initial.docs)...)...); err != nil {
			return err
		}
	}
	db.runState = runState{}
	return nil
}

// OpenTables implements [sqldb.Lazy].
func (db *instance) OpenTables() {
	for _, table := range slices.Sorted(maps.Keys(db.initial)) {
		db.collectionNamed(table)
	}
}

// Remove implements [sqldb.Instance].
func (db *instance) Remove(t *sqldb.Table, identity sqldb.Row) error {
	filter := bson.D{}
	if len(identity) > 0 {
		doc, err := db.documentWith(t, identity)
		if doc == nil {
			return err
		}
		filter = document.Only(doc, "_id")
	}
	db.collectionNamed(t.Path).written = true
	_, err := db.run(commandOn("delete", t.Path, "deletes", bson.A{document.Of("q", filter, "limit", 0)}, "writeConcern", unreplicated))
	return err
}

// documentWith returns the one with some _id, or nil.
func (db *instance) documentWith(t *sqldb.Table, identity sqldb.Row) (bson.D, error) {
	c := db.collectionNamed(t.Path)
	docs, err := db.all(commandOn("find", t.Path))
	i := slices.IndexFunc(docs, func(doc bson.D) bool { return bytes.Equal(c.rowOf(doc)["_id"], identity["_id"]) })
	if err != nil || i < 0 {
		return nil, err
	}
	return docs[i], nil
}

// SetNumber implements [sqldb.Instance]. The field keeps its type.
func (db *instance) SetNumber(t *sqldb.Table, identity sqldb.Row, column string, value int) error {
	const failedValidation, duplicate = 121, 11000
	c, path := db.collectionNamed(t.Path), strings.Trim(column, "`")
	doc, err := db.documentWith(t, identity)
	if doc == nil {
		return err
	}
	var number any
	switch valueAt(doc, path).(type) {
	case nil:
		if strings.Contains(path, ".") { // Its parent may be anything.
			return nil
		}
		number = int32(value)
	case int32:
		number = int32(value)
	case int64:
		number = int64(value)
	case float64:
		number = float64(value)
	default:
		return nil
	}
	c.written = true
	update := document.Of("$set", document.Of(path, number))
	_, err = db.run(commandOn("findAndModify", t.Path, "query", document.Only(doc, "_id"), "update", update, "writeConcern", unreplicated),
		failedValidation, duplicate)
	return err
}
