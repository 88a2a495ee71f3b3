package mongodb

import (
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
	if len(x.statements) == 0 || x.inTransaction {
		return
	}
	if slices.ContainsFunc(x.statements, func(s dialect.Statement) bool { return s.Multi }) {
		behaviours.Check(use, manyInOneStep)
	}
	if x.statements[0].Verb != dialect.Read {
		return
	}
	if mode := document.Get[string](document.Get[bson.D](x.Body, "$readPreference"), "mode"); mode != "" {
		readPreferences.Check(use, mode)
	}
	if level := document.Get[string](document.Get[bson.D](x.Body, "readConcern"), "level"); level != "" {
		readConcerns.Check(use, level)
	}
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
		default:
			names = append(names, e.Key)
		}
		for _, inner := range slices.Concat(parts...) {
			name := e.Key + "." + inner.Key
			if e.Key == "writeConcern" {
				if inner.Key == "w" && document.Int(parts[0], "j") != 0 { // The journal has the write, whoever else does.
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
