package mongodb

import (
	"maps"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/sqldb"
)

// A real server deletes expired documents once a minute, so at any time from their expiry on. Here it is always at
// once, which is the worst for a holder. Nobody can tell that it is only done before the next command.

type ttlIndex struct {
	path     string
	lifetime time.Duration
	// partial selects the documents that it applies to.
	partial bson.D
}

func (d definition) ttlIndexes() (all []ttlIndex) {
	for _, index := range d.indexes {
		if key := document.Get[bson.D](index, "key"); len(key) == 1 && document.Has(index, "expireAfterSeconds") {
			lifetime := time.Duration(document.Int(index, "expireAfterSeconds")) * time.Second
			all = append(all, ttlIndex{key[0].Key, lifetime, document.Get[bson.D](index, "partialFilterExpression")})
		}
	}
	return all
}

// expireDocuments deletes those whose time has come.
func (d *driver) expireDocuments() error {
	for _, table := range slices.Sorted(maps.Keys(d.db.initial)) {
		if len(d.db.initial[table].ttlIndexes()) > 0 {
			d.db.collectionNamed(table)
		}
	}
	for _, c := range d.db.collections {
		if isEmpty := !c.written && !c.redefined && len(d.db.initial[c.Path].docs) == 0; isEmpty {
			continue
		}
		for _, index := range c.ttlIndexes() {
			if err := d.expireBy(c, index); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *driver) expireBy(c *collection, index ttlIndex) error {
	filter := document.Of(index.path, document.Of("$lte", dateOf(d.wall-index.lifetime)))
	if len(index.partial) > 0 {
		filter = document.Of("$and", bson.A{filter, index.partial})
	}
	expired, err := d.db.all(commandOn("find", c.Path, "filter", filter))
	if err != nil {
		return err
	}
	for _, doc := range expired {
		deletion := commandOn("delete", c.Path, "deletes", bson.A{document.Of("q", document.Only(doc, "_id"), "limit", 1)})
		blocked, err := d.db.wouldBlock(c, deletion)
		if err != nil {
			return err
		} else if blocked {
			continue
		}
		if err := d.db.write(deletion); err != nil {
			return err
		}
		c.written = true
		if d.Observed() {
			d.NoteExpiry(sqldb.Report{Table: c.OID, Old: c.rowOf(doc)})
		}
	}
	return nil
}

// checkRevival reports an upsert that relies on finding a document which already has its expiry.
func (d *driver) checkRevival(c *collection, s dialect.Statement, found sqldb.Row) {
	if !s.Upsert || c.Swept == "" || found[c.Swept] == nil {
		return
	}
	path, setsExpiry := c.ttlIndexes()[0].path, false
	document.Walk(bson.A{s.Change, dialect.Equalities(s.Filter)}, func(name string, _ any) {
		setsExpiry = setsExpiry || strings.HasPrefix(path+".", name+".")
	})
	behaviours.CheckIf(!setsExpiry, d.use(), revivedDocument)
}

func dateOf(wall time.Duration) bson.DateTime { return bson.DateTime(wall.Milliseconds()) }
