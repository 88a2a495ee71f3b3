package mongodb

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
)

// define executes a command that creates, changes or drops collections or indexes. Any run may do that.
func (d *driver) define() (bson.D, error) {
	x, tables := d.execution, []string{dialect.Table(d.execution.Body)}
	if x.inTransaction {
		return d.refuse(x.Body[0].Key + " in a transaction"), nil
	}
	if x.name == "dropdatabase" {
		var err error
		if tables, err = d.db.tablesIn(document.Get[string](x.Body, "$db")); err != nil {
			return nil, err
		}
	}
	// A server creates nothing that it has, and needs no exclusive lock to see that.
	inUse := slices.ContainsFunc(tables, func(table string) bool { return d.db.isInUse(d.db.collectionNamed(table)) })
	if inUse && !d.db.collectionNamed(tables[0]).has(x.command) {
		return nil, errBlocked
	}
	command := document.With(x.command, "writeConcern", unreplicated)
	if x.name == "createindexes" {
		command = document.With(command, "commitQuorum", 0)
	}
	reply, err := d.db.send(command)
	if err != nil {
		return nil, err
	}
	for _, table := range tables {
		if err := d.redefine(d.db.collectionNamed(table)); err != nil {
			return nil, err
		}
	}
	return reply, nil
}

// has reports whether a command would only create the collection, or indexes with names that it has.
func (c *collection) has(command bson.D) bool {
	isNew := func(wanted bson.D) bool {
		return !slices.ContainsFunc(c.indexes, func(index bson.D) bool {
			return document.Get[string](index, "name") == document.Get[string](wanted, "name")
		})
	}
	creates := strings.HasPrefix(dialect.Name(command), "create")
	return creates && c.exists && !slices.ContainsFunc(document.List(command, "indexes"), isNew)
}

func (d *driver) redefine(c *collection) error {
	now, err := d.db.definitionOf(c.Path)
	if err != nil || now.String() == c.definition.String() {
		return err
	}
	isTested := d.Observed() && d.execution.conn.client.Role() == protocol.Subject
	behaviours.CheckIf(isTested && !now.exists, d.Current().UseOfServer(), droppedDocuments)
	unique := len(c.uniqueIndexes())
	c.define(now)
	c.redefined = true
	if len(c.uniqueIndexes()) > unique {
		d.NoteUniqueIndex(c.Table)
	}
	// In production, what a program creates before any work is there from its first deployment.
	works := func(q *evidence.Request) bool { return q.Has(evidence.Write, evidence.Grant) }
	atStartUp := d.db.commits == 0 && !slices.ContainsFunc(d.execution.conn.client.Log().Requests, works)
	if atStartUp || !now.exists {
		d.db.schemaChanges++
		d.NoteMigration()
	}
	return nil
}

// list answers listCollections and listIndexes in one batch, without the random IDs and the order that those give.
func (d *driver) list() (bson.D, error) {
	x := d.execution
	entries, err := d.db.all(document.Without(x.command, "cursor"))
	if refused, ok := errors.AsType[*refusal](err); ok {
		return refused.reply, nil
	} else if err != nil {
		return nil, err
	}
	namespace := dialect.Table(x.Body)
	if x.name == "listcollections" {
		namespace = document.Get[string](x.Body, "$db") + ".$cmd.listCollections"
		for i, entry := range entries {
			if info := document.Get[bson.D](entry, "info"); info != nil {
				entries[i] = document.With(entry, "info", document.Without(info, "uuid"))
			}
		}
		slices.SortFunc(entries, func(a, b bson.D) int {
			return cmp.Compare(document.Get[string](a, "name"), document.Get[string](b, "name"))
		})
	}
	return document.Of("cursor", document.Of("id", int64(0), "ns", namespace, "firstBatch", document.Array(entries)), "ok", 1.0), nil
}
