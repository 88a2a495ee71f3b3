package testreport

import (
	"cmp"
	"slices"
	"strings"
)

// A record or a response is often longer than its line, and what tells two outcomes apart may be its last field.

// contrasted returns a text that ends in an object without the fields that it shares with all others of its kind. Those of the
// observed outcome come first in all.
func contrasted(text string, all []string) string {
	kindOf := func(head string) string { return head[max(0, strings.LastIndex(head, " -> ")):] } // Any caller's response is a peer.
	head, object := cutObject(text)
	var peers []string
	for _, other := range all {
		if otherHead, peer := cutObject(other); kindOf(otherHead) == kindOf(head) {
			peers = append(peers, peer)
		}
	}
	return head + contrastedValue(object, peers)
}

func cutObject(text string) (head, object string) {
	if i := strings.Index(text, " {"); i >= 0 {
		return text[:i+1], text[i+1:]
	}
	return text, ""
}

// contrastedValue begins with the fields in which the fewest peers agree with the first.
func contrastedValue(value string, peers []string) string {
	own := fieldsOf(value)
	if len(own) == 0 || len(peers) == 0 {
		return value
	}
	values := map[string][]string{}
	for i, peer := range peers {
		for _, f := range fieldsOf(peer) {
			if values[f.name] == nil {
				values[f.name] = make([]string, len(peers))
			}
			values[f.name][i] = f.value
		}
	}
	dissent := func(f field) int {
		return len(slices.DeleteFunc(slices.Clone(values[f.name]), func(v string) bool { return v == values[f.name][0] }))
	}
	differing := slices.DeleteFunc(slices.Clone(own), func(f field) bool { return dissent(f) == 0 })
	if len(differing) == 0 {
		return value
	}
	slices.SortStableFunc(differing, func(a, b field) int { return cmp.Compare(dissent(b), dissent(a)) })
	var parts []string
	for _, f := range differing {
		parts = append(parts, f.name+": "+contrastedValue(f.value, values[f.name]))
	}
	if len(differing) < len(own) {
		parts = append(parts, "…")
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

type field struct{ name, value string }

// fieldsOf returns those of an object as an outcome shows it, or nil for any other text.
func fieldsOf(object string) (fields []field) {
	if !strings.HasPrefix(object, "{") {
		return nil
	}
	start, depth, quoted := 1, 0, false
	for i := 1; i < len(object); i++ {
		switch c := object[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case depth == 0 && (c == ',' || c == '}' && i == len(object)-1):
			name, value, isField := strings.Cut(strings.TrimSpace(object[start:i]), ": ")
			if !isField {
				return nil
			}
			fields, start = append(fields, field{name, value}), i+1
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
	}
	if start < len(object) {
		return nil
	}
	return fields
}
