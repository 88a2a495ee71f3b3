package mongodb

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/protocol/sqldb"
)

// cursor is the rest of a query's result.
type cursor struct {
	// id is the real one, or 0 once it is closed.
	id    int64
	table string
	// query is nil if all that it returns has been reported with the first batch.
	query *dialect.Statement
	// inTransaction means that it ends with that.
	inTransaction bool
	// session is its client's lsid as text, and used the monotonic time of that session's last command.
	session string
	used    time.Duration
}

// sessionTimeout is the default of localLogicalSessionTimeoutMinutes. It ends a cursor even with noCursorTimeout.
const sessionTimeout = 30 * time.Minute

func (x *execution) sessionName() string { return document.Text(document.Only(x.Body, "lsid")) }

// expireCursors closes those of idle sessions, and keeps those of the current one alive.
func (d *driver) expireCursors() (err error) {
	for _, c := range d.db.cursors {
		if d.monotonic-c.used > sessionTimeout {
			err = errors.Join(err, d.db.closeCursor(c))
		} else if c.id != 0 && c.session == d.execution.sessionName() {
			c.used = d.monotonic
		}
	}
	return err
}

// find returns the documents that the current command would see.
func (d *driver) find(c *collection, filter, options bson.D) ([]bson.D, error) {
	command := append(commandOn("find", c.Path, "filter", append(bson.D{}, filter...)), options...)
	if d.execution.inTransaction {
		command = d.execution.inSession(command)
	}
	return d.db.all(command)
}

func (d *driver) noteReads(c *collection, docs ...bson.D) {
	for _, doc := range docs {
		d.NoteRead(sqldb.Report{Table: c.OID, Old: c.rowOf(doc)})
	}
}

func (d *driver) read(c *collection) (bson.D, error) {
	x := d.execution
	reply, err := d.db.send(x.inSession(x.command))
	if err != nil || refusalIn(reply) != nil {
		return reply, err
	}
	s, sources := x.statements[0], batchOf(reply)
	rest := &cursor{table: c.Path, query: &s, inTransaction: x.inTransaction, session: x.sessionName(), used: d.monotonic}
	if x.name != "find" || len(s.Projection) > 0 { // The reply does not show which documents it is made of.
		rest.query = nil
		if sources, err = d.sourcesOf(c, dialect.Statements(x.command)[0]); err != nil {
			return nil, err
		}
	}
	d.noteResult(c, s, sources, reply)
	d.noteScan(c, sources)
	d.Current().LacksSnapshot = !x.inTransaction && (len(sources) > 1 || c.scansIndex(s.Filter))
	if !x.inTransaction {
		d.Current().Seeks = c.valuesSoughtBy(s.Filter)
	}
	d.Current().ShowsOrder = s.ShowsOrder() && c.uniqueKeyIn(dialect.Equalities(s.Filter)) == nil
	behaviours.CheckIf(s.ShowsOrderOfGroups(len(batchOf(reply))), d.use(), groupOrder)
	behaviours.CheckIf(s.WalksGraph() && len(batchOf(reply)) > 0, d.use(), graphOrder)
	if err := d.noteJoins(s, reply); err != nil {
		return nil, err
	}
	reply = d.varyOrder(s, reply)
	rest.id = document.Int(document.Get[bson.D](reply, "cursor"), "id")
	if rest.id == 0 {
		return reply, nil
	}
	d.db.cursors = append(d.db.cursors, rest)
	return withCursorID(reply, int64(len(d.db.cursors))), nil
}

// valuesSoughtBy returns those that a filter asks for, unless they name one document by a unique key.
func (c *collection) valuesSoughtBy(filter bson.D) sqldb.Row {
	fixed, values := dialect.Equalities(filter), sqldb.Row{}
	if c.uniqueKeyIn(fixed) != nil {
		return nil
	}
	for _, leaf := range document.Leaves(fixed) {
		values[dialect.Column(leaf.Path)] = leaf.Text
	}
	return values
}

// sourcesOf returns the documents from which a query has computed its result.
func (d *driver) sourcesOf(c *collection, s dialect.Statement) ([]bson.D, error) {
	if !d.Observed() {
		return nil, nil
	}
	if d.execution.name != "aggregate" {
		return d.find(c, s.Filter, s.Options)
	}
	stages := bson.A{document.Of("$match", append(bson.D{}, s.Filter...))}
	for _, stage := range s.Pipeline {
		if len(document.Only(stage, "$match", "$sort", "$skip", "$limit")) == 0 {
			break
		}
		stages = append(stages, stage)
	}
	return d.db.all(d.execution.inSession(document.With(d.execution.command, "pipeline", stages, "cursor", bson.D{})))
}

func (d *driver) noteResult(c *collection, s dialect.Statement, sources []bson.D, reply bson.D) {
	call := d.Current()
	switch results := batchOf(reply); {
	case len(results) > 0:
		call.ReturnRow([]string{document.Text(results[0])})
	case document.Has(reply, "n"):
		call.ReturnRow([]string{strconv.FormatInt(document.Int(reply, "n"), 10)})
	case document.Has(reply, "values"):
		call.ReturnRow([]string{document.Text(document.Get[any](reply, "values"))})
	default:
		call.Reply = "no document"
	}
	if d.Observed() {
		d.noteReads(c, sources...)
		call.Tokens = s.Tokens(c.Columns)
	}
}

// noteJoins reports the documents of other collections whose IDs an aggregation has returned.
// Those may not be all: a stage can drop an ID, the same one can be another collection's, and more batches can follow.
func (d *driver) noteJoins(s dialect.Statement, reply bson.D) error {
	var joined []*collection
	ids := bson.A{}
	database := document.Get[string](d.execution.Body, "$db")
	document.Walk(document.Array(s.Pipeline), func(name string, value any) {
		stage, _ := value.(bson.D)
		other, _ := value.(string)
		if other += document.Get[string](stage, "from") + document.Get[string](stage, "coll"); other != "" &&
			slices.Contains([]string{"$lookup", "$graphLookup", "$unionWith"}, name) {
			joined = append(joined, d.db.collectionNamed(database+"."+other))
		}
	})
	document.Walk(document.Array(batchOf(reply)), func(name string, value any) {
		if _, isDocument := value.(bson.D); name == "_id" && !isDocument {
			ids = append(ids, value)
		}
	})
	for _, c := range joined {
		call := d.Current()
		call.Joined, call.LacksSnapshot = append(call.Joined, c.Table), !d.execution.inTransaction
		if t := d.execution.transaction; t != nil {
			t.used = append(t.used, c)
		}
		docs, err := d.find(c, document.Of("_id", document.Of("$in", ids)), nil)
		if err != nil {
			return err
		}
		if d.Observed() {
			d.noteReads(c, docs...)
		}
		if len(docs) == 0 || s.Reshapes() || document.Int(document.Get[bson.D](reply, "cursor"), "id") != 0 {
			d.Current().ReadsUnseen(c.Table)
		}
	}
	return nil
}

func withCursorID(reply bson.D, id int64) bson.D {
	return document.With(reply, "cursor", document.With(document.Get[bson.D](reply, "cursor"), "id", id))
}

func (db *instance) cursorNumbered(number int64) *cursor {
	if number < 1 || number > int64(len(db.cursors)) || db.cursors[number-1].id == 0 {
		return nil
	}
	return db.cursors[number-1]
}

func (d *driver) getMore() (bson.D, error) {
	x := d.execution
	number := document.Int(x.Body, x.Body[0].Key)
	rest := d.db.cursorNumbered(number)
	if rest == nil {
		return errorReply(cursorNotFound, "CursorNotFound", "cursor id "+strconv.FormatInt(number, 10)+" not found"), nil
	}
	reply, err := d.db.send(x.inSession(document.With(x.command, x.Body[0].Key, rest.id)))
	if err != nil || refusalIn(reply) != nil {
		return reply, err
	}
	if rest.query != nil {
		d.noteResult(d.db.collectionNamed(rest.table), *rest.query, batchOf(reply), reply)
	}
	rest.id = document.Int(document.Get[bson.D](reply, "cursor"), "id")
	if rest.id == 0 {
		return reply, nil
	}
	return withCursorID(reply, number), nil
}

func (d *driver) killCursors() (bson.D, error) {
	killed, unknown := bson.A{}, bson.A{}
	for _, item := range document.Get[bson.A](d.execution.Body, "cursors") {
		number, _ := item.(int64)
		rest := d.db.cursorNumbered(number)
		if rest == nil {
			unknown = append(unknown, item)
			continue
		}
		if err := d.db.closeCursor(rest); err != nil {
			return nil, err
		}
		killed = append(killed, item)
	}
	return document.Of("cursorsKilled", killed, "cursorsNotFound", unknown, "cursorsAlive", bson.A{}, "cursorsUnknown", bson.A{}, "ok", 1.0), nil
}

func (db *instance) closeCursor(c *cursor) (err error) {
	if c.id != 0 && !c.inTransaction {
		_, err = db.run(commandOn("killCursors", c.table, "cursors", bson.A{c.id}))
	}
	c.id = 0
	return err
}
