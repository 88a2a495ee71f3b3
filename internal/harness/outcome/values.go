package outcome

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// opaque is text that is not JSON, or a part of a value that has been masked. It is shown without quotes.
type opaque string

// decode returns the structure of a text that is JSON, and else the text. It is nil for nil.
func decode(text *string) any {
	if text == nil {
		return nil
	}
	decoder := json.NewDecoder(strings.NewReader(*text))
	decoder.UseNumber()
	var value any
	if !json.Valid([]byte(*text)) || decoder.Decode(&value) != nil {
		return opaque(*text)
	}
	return expand(value)
}

// expand decodes the strings that hold a JSON object or array.
func expand(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name := range v {
			v[name] = expand(v[name])
		}
	case []any:
		for i := range v {
			v[i] = expand(v[i])
		}
	case string:
		if strings.HasPrefix(v, "{") || strings.HasPrefix(v, "[") {
			return decode(&v)
		}
	}
	return value
}

// format writes a decoded value, so that equal values have equal texts.
func format(value any) string {
	var parts []string
	switch v := value.(type) {
	case nil:
		return "null"
	case string:
		return strconv.Quote(v)
	case opaque:
		quoted := strconv.Quote(string(v))
		return quoted[1 : len(quoted)-1]
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, format(opaque(name))+": "+format(v[name]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case []any:
		for _, item := range v {
			parts = append(parts, format(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return fmt.Sprint(value)
}
