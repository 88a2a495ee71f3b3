package outcome

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// part is a volatile field of a record, or a word of one, as it is in each of several versions of that record.
type part struct {
	// field is the column, or the outermost name in a JSON object. It may be "".
	field string
	// texts has "" for a version without it.
	texts    []string
	isBinary bool
}

// volatileParts returns the parts that the masks hide in some versions of a change's record.
func (m *masks) volatileParts(c evidence.Change, versions ...*string) []part {
	class := m.classOf(c)
	return m.partsAt(class, "", !m.repeated[class], each(versions, decode))
}

func (m *masks) partsAt(path, field string, hidesAll bool, values []any) (parts []part) {
	names, length := map[string]any{}, 0
	for _, value := range values {
		switch v := value.(type) {
		case map[string]any:
			maps.Copy(names, v)
		case []any:
			length = max(length, len(v))
		}
	}
	if m.fields[path] != nil || hidesAll && len(names)+length == 0 {
		return wordParts(field, each(values, plainText))
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		parts = append(parts, m.partsAt(path+"."+name, cmp.Or(field, name), hidesAll, each(values, func(value any) any {
			object, _ := value.(map[string]any) // Any other value has no fields.
			return object[name]
		}))...)
	}
	for i := range length {
		parts = append(parts, m.partsAt(path+"[]", field, hidesAll, each(values, func(value any) any {
			if items, isList := value.([]any); isList && i < len(items) {
				return items[i]
			}
			return nil
		}))...)
	}
	return parts
}

// wordParts returns a part for each word of some texts if they have equally many, and otherwise one for the whole.
func wordParts(field string, texts []string) []part {
	whole := part{field, texts, slices.ContainsFunc(texts, func(text string) bool { return !utf8.ValidString(text) })}
	var parts []part
	for i, text := range texts {
		if text == "" {
			continue
		}
		_, words := wordsOf(text)
		if walltime.Is(text) || len(words) == 0 || parts != nil && len(words) != len(parts) {
			return []part{whole}
		}
		for len(parts) < len(words) {
			parts = append(parts, part{field, make([]string, len(texts)), whole.isBinary})
		}
		for k, at := range words {
			parts[k].texts[i] = text[at[0]:at[1]]
		}
	}
	return parts
}

// plainText is [format] without quotes, and "" for nil.
func plainText(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case string:
		return v
	case opaque:
		return string(v)
	}
	return format(value)
}

// hiddenWork returns the volatile parts that a change replaces, with their old and new texts. Time stamps are no work.
func (m *masks) hiddenWork(c *change) []part {
	return keep(m.volatileParts(c.Change, c.Old, c.New), func(p part) bool {
		return p.texts[0] != p.texts[1] && !walltime.IsStamp(p.texts[1], c.request.Executed.At)
	})
}

// describeHidden returns a line for each record in which some changes have replaced only what is volatile, and more than a time stamp.
func (m *masks) describeHidden(changes []*change) (lines []string) {
	for _, r := range fold(changes) {
		if work := m.hiddenWork(&change{Change: r.Change, request: r.last.request}); len(work) > 0 && m.describe(r.Change) == "" {
			lines = append(lines, m.nameOf(r.Change)+" has a new "+cmp.Or(work[0].field, "value"))
		}
	}
	return lines
}

func each[T, U any](items []T, convert func(T) U) []U {
	converted := make([]U, len(items))
	for i, item := range items {
		converted[i] = convert(item)
	}
	return converted
}

// tokenInPlaceOf returns the word of the same length that one text has where another has a token, or "". The place is known by
// what leads up to it, such as the name of a field.
func tokenInPlaceOf(token, with, without string) string {
	before, _, found := strings.Cut(with, token)
	label := before[max(0, len(before)-minTokenLength):]
	rest := without
	for range strings.Count(before, label) {
		_, rest, _ = strings.Cut(rest, label)
	}
	if !found || len(rest) < len(token) || word.FindString(rest[:len(token)]) != rest[:len(token)] {
		return ""
	}
	return rest[:len(token)]
}
