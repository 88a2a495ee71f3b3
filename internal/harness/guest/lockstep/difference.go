package lockstep

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// An excerpt begins excerptLead bytes before the first that differs, and has excerptSize of them.
	excerptLead = 40
	excerptSize = 100
)

// difference describes two requests that should have been the same, by the part in which they differ.
func difference(a, b *turn) string {
	const both = "%s in one run and to %s in another"
	textA, textB := a.Text+string(a.Data), b.Text+string(b.Data)
	switch {
	case a.Op == b.Op && textA != textB:
		at := commonLength(textA, textB)
		return fmt.Sprintf(both, a.Op+" "+excerpt(textA, at)+a.location(), b.Op+" "+excerpt(textB, at)+b.location())
	case a.String() != b.String():
		return fmt.Sprintf(both, &a.request, &b.request)
	case !slices.Equal(a.Stack, b.Stack):
		return fmt.Sprintf(both, fmt.Sprint(&a.request, ", called from ", a.Stack, ","), fmt.Sprint("a call from ", b.Stack))
	}
	fieldsA, fieldsB := a.fields(), b.fields()
	for name, value := range maps.Clone(fieldsA) {
		if fieldsB[name] == value {
			delete(fieldsA, name)
			delete(fieldsB, name)
		}
	}
	return fmt.Sprintf(both, fmt.Sprint(&a.request, " with ", listFields(fieldsA)), listFields(fieldsB))
}

func commonLength(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// excerpt quotes the part of a text around an offset.
func excerpt(text string, at int) string {
	from := max(0, at-excerptLead)
	to := min(len(text), from+excerptSize)
	quoted := fmt.Sprintf("%q", text[from:to])
	if from > 0 {
		quoted = "..." + quoted
	}
	if to < len(text) {
		quoted += "..."
	}
	return quoted
}

// fields returns the JSON of each field of the request.
func (t *turn) fields() map[string]string {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal([]byte(t.line), &raw); err != nil {
		panic(err) // A turn is a line that has been parsed as an object.
	}
	fields := map[string]string{}
	for name, value := range raw {
		fields[name] = string(value)
	}
	return fields
}

func listFields(fields map[string]string) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		list = append(list, name+"="+fields[name])
	}
	return "{" + strings.Join(list, " ") + "}"
}
