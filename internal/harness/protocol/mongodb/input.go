package mongodb

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
)

// This file checks a command against declared.go.

func (d *driver) use() declared.Use { return d.Current().Use() }

// checkInput is for a command on a collection, or on a transaction.
func (d *driver) checkInput() {
	x, use := d.execution, d.use()
	if len(x.statements) == 0 { // A definition or a commit acts on what other commands do.
		use = d.Current().UseOfServer()
	}
	fields.Check(use, fieldsOf(x.Body)...)
	for _, s := range x.statements {
		if s.Verb != dialect.Insert {
			operators.Check(use, operatorsIn(bson.A{s.Filter, withoutData(s.Change), s.Projection, s.Options, document.Array(s.Pipeline)})...)
		}
	}
	if len(x.statements) > 0 {
		c := d.db.collectionNamed(x.statements[0].Table)
		fields.Check(use, c.fields...)
		d.Current().UsesCalendar = slices.ContainsFunc(x.statements, dialect.Statement.UsesCalendar)
		d.Current().Ranked = dialect.Ranked(x.statements, c.options)
		behaviours.CheckIf(d.Current().UsesOtherAddress(x.conn.canonical), use, severalAddresses)
		d.checkFilters(c)
	}
	if t := x.transaction; t != nil && t.isSnapshot && len(x.statements) > 0 && x.statements[0].Verb == dialect.Read {
		behaviours.CheckIf(slices.Contains(d.db.lagging, x.statements[0].Table), use, laggingRead)
	}
	d.noteWriteConcern()
	if len(x.statements) == 0 || x.inTransaction {
		return
	}
	if slices.ContainsFunc(x.statements, func(s dialect.Statement) bool { return s.Multi }) {
		behaviours.Check(use, manyInOneStep)
	}
	if len(x.statements) > 1 {
		behaviours.Check(use, batchInOneStep)
	}
	if x.statements[0].Verb != dialect.Read {
		behaviours.CheckIf(len(x.statements) > 1 || x.statements[0].Multi, use, partialWrite)
		return
	}
	behaviours.CheckIf(x.name == "count" && len(x.statements[0].Filter) == 0, use, estimatedCount)
	if mode := document.Get[string](document.Get[bson.D](x.Body, "$readPreference"), "mode"); mode != "" {
		readPreferences.Check(use, mode)
	}
	d.checkReadConcern(x.statements[0].Table)
}

func readConcernOf(command bson.D) string {
	return cmp.Or(document.Get[string](document.Get[bson.D](command, "readConcern"), "level"), "local")
}

// checkReadConcern is for a read outside a transaction.
func (d *driver) checkReadConcern(table string) {
	call, c := d.Current(), d.db.collectionNamed(table)
	level := readConcernOf(d.execution.Body)
	readConcerns.Check(d.use(), level)
	isAhead := slices.Contains(d.db.ahead, call.Client)
	switch {
	case level == "majority" && slices.Contains(d.db.lagging, table):
		behaviours.Check(d.use(), laggingRead)
	case level == "majority":
		behaviours.CheckIf(isAhead && c.written, d.use(), olderRead)
	case level != "linearizable" && c.written && call.Hold == nil && !isAhead:
		d.db.ahead = append(d.db.ahead, call.Client)
	}
}

// noteWriteConcern follows which writes a majority or snapshot read could miss.
func (d *driver) noteWriteConcern() {
	x := d.execution
	var tables []string
	switch {
	case x.name == "committransaction" && x.transaction != nil:
		for _, c := range x.transaction.used {
			tables = append(tables, c.Path)
		}
	case !x.inTransaction && len(x.statements) > 0 && x.statements[0].Verb != dialect.Read:
		tables = []string{x.statements[0].Table}
	default:
		return
	}
	concern := document.Get[bson.D](x.Body, "writeConcern")
	behaviours.CheckIf(fmt.Sprint(document.Get[any](concern, "w")) == "0" && d.Current().Hold != nil, d.use(), unawaitedWrite)
	if awaitsNoSecondary(concern) {
		d.db.lagging = append(d.db.lagging, tables...)
	} else { // The oplog is replicated in order, so this write waits for all earlier ones.
		d.db.lagging = nil
		d.db.ahead = slices.DeleteFunc(d.db.ahead, func(client string) bool { return client == d.Current().Client })
		behaviours.CheckIf(document.Int(x.Body, "maxTimeMS") > 0, d.Current().UseOfServer(), keptWrite)
	}
}

func awaitsNoSecondary(concern bson.D) bool {
	w := fmt.Sprint(document.Get[any](concern, "w"))
	return w == "0" || w == "1"
}

// fieldsOf returns the names of a command's options, with those of its writes, indexes and concerns as PARENT.NAME.
func fieldsOf(command bson.D) (names []string) {
	for _, e := range command[1:] {
		var parts []bson.D
		switch e.Key {
		case "updates", "deletes", "indexes":
			parts = document.List(command, e.Key)
		case "readConcern", "writeConcern":
			parts = []bson.D{document.Get[bson.D](command, e.Key)}
		case "apiStrict", "apiDeprecationErrors", "allowPartialResults":
			names = append(names, fields.WithValue(e.Key, fmt.Sprint(e.Value)))
		default:
			names = append(names, e.Key)
		}
		for _, inner := range slices.Concat(parts...) {
			name := e.Key + "." + inner.Key
			if e.Key == "writeConcern" {
				if inner.Key == "w" && awaitsNoSecondary(parts[0]) && document.Int(parts[0], "j") != 0 { // The journal has the write.
					continue
				}
				name = fields.WithValue(name, fmt.Sprint(inner.Value))
			}
			names = append(names, name)
		}
	}
	return names
}

func operatorsIn(value any) (names []string) {
	switch value := value.(type) {
	case bson.A:
		for _, item := range value {
			names = append(names, operatorsIn(item)...)
		}
	case bson.D:
		for _, e := range value {
			if operand, isDocument := e.Value.(bson.D); e.Key == "$currentDate" && isDocument && len(operand) == 0 {
				names = append(names, "$currentDate as an expression")
			} else if strings.HasPrefix(e.Key, "$") {
				names = append(names, e.Key)
			}
			if e.Key != "$literal" {
				names = append(names, operatorsIn(e.Value)...)
			}
		}
	}
	return names
}

// withoutData returns an update without the values that it stores, whose fields may begin with $ too. A pipeline has no such values.
func withoutData(update any) any {
	doc, isDocument := update.(bson.D)
	if !isDocument {
		return update
	}
	var bare bson.D
	for _, e := range doc {
		bare = append(bare, bson.E{Key: e.Key})
	}
	return bare
}
