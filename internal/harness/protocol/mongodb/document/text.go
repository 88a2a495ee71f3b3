package document

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// Text returns a value much as one types it into a shell. IDs and dates are strings.
func Text(value any) string {
	var parts []string
	switch v := value.(type) {
	case nil:
		return "null"
	case bson.D:
		for _, e := range v {
			parts = append(parts, e.Key+": "+Text(e.Value))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case bson.A:
		for _, item := range v {
			parts = append(parts, Text(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case string:
		return strconv.Quote(v)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case bson.ObjectID:
		return `"` + v.Hex() + `"`
	case bson.DateTime:
		return v.Time().UTC().Format(`"2006-01-02T15:04:05.000Z"`)
	case bson.Binary:
		return fmt.Sprintf(`"%x"`, v.Data)
	}
	return fmt.Sprint(value)
}

// Leaf is a value in a document that contains no other, with its dotted path.
type Leaf struct {
	Path string
	Text json.RawMessage
}

// Leaves returns those of a document. Each item of an array has its own, since two clients may well own one each.
// The _id is one leaf, whatever it contains.
func Leaves(doc bson.D) (leaves []Leaf) {
	var add func(path string, value any)
	add = func(path string, value any) {
		fields, _ := value.(bson.D)
		items, _ := value.(bson.A)
		if path == "_id" || len(fields)+len(items) == 0 {
			leaves = append(leaves, Leaf{path, json.RawMessage(Text(value))})
			return
		}
		for _, e := range fields {
			add(path+"."+e.Key, e.Value)
		}
		for i, item := range items {
			add(path+"."+strconv.Itoa(i), item)
		}
	}
	for _, e := range doc {
		add(e.Key, e.Value)
	}
	return leaves
}
