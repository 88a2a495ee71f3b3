// Package document reads and copies decoded BSON, and turns it into text and rows. No function changes its arguments.
package document

import (
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// Of returns the document with some names, each followed by its value.
func Of(pairs ...any) bson.D { return With(bson.D{}, pairs...) }

// With returns a document in which some names, each followed by its value, are set.
func With(doc bson.D, pairs ...any) bson.D {
	doc = slices.Clone(doc)
	for pair := range slices.Chunk(pairs, 2) {
		field := bson.E{Key: pair[0].(string), Value: pair[1]}
		if i := index(doc, field.Key); i >= 0 {
			doc[i] = field
		} else {
			doc = append(doc, field)
		}
	}
	return doc
}

// Without returns a document that lacks some fields.
func Without(doc bson.D, names ...string) bson.D {
	return slices.DeleteFunc(append(bson.D{}, doc...), func(e bson.E) bool { return slices.Contains(names, e.Key) })
}

// Only returns a document that lacks all other fields.
func Only(doc bson.D, names ...string) bson.D {
	return slices.DeleteFunc(append(bson.D{}, doc...), func(e bson.E) bool { return !slices.Contains(names, e.Key) })
}

func index(doc bson.D, name string) int {
	return slices.IndexFunc(doc, func(e bson.E) bool { return e.Key == name })
}

// Has reports whether a document has a field.
func Has(doc bson.D, name string) bool { return index(doc, name) >= 0 }

// Get returns a field's value, or the zero value if it is missing or of another type.
func Get[T any](doc bson.D, name string) (value T) {
	if i := index(doc, name); i >= 0 {
		value, _ = doc[i].Value.(T)
	}
	return value
}

// List returns the documents in a field that is an array.
func List(doc bson.D, name string) (docs []bson.D) {
	for _, item := range Get[bson.A](doc, name) {
		if d, ok := item.(bson.D); ok {
			docs = append(docs, d)
		}
	}
	return docs
}

// Array reverses List.
func Array(docs []bson.D) bson.A {
	array := make(bson.A, len(docs))
	for i, doc := range docs {
		array[i] = doc
	}
	return array
}

// Int returns a field that is a number of any type or a boolean, or else 0.
func Int(doc bson.D, name string) int64 {
	switch value := Get[any](doc, name).(type) {
	case int32:
		return int64(value)
	case int64:
		return value
	case float64:
		return int64(value)
	case bool:
		if value {
			return 1
		}
	}
	return 0
}

// Walk calls a function for each field at any depth. The items of an array are fields without a name.
func Walk(value any, visit func(name string, value any)) {
	switch v := value.(type) {
	case bson.D:
		for _, e := range v {
			visit(e.Key, e.Value)
			Walk(e.Value, visit)
		}
	case bson.A:
		for _, item := range v {
			visit("", item)
			Walk(item, visit)
		}
	}
}
