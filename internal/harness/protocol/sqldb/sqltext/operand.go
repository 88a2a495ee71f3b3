package sqltext

import "slices"

// Operand is a column, or a field of its JSON.
type Operand struct {
	// AsText means that ->> extracts it.
	AsText bool
	// keys holds the positions of the tokens that name the field.
	keys []int
}

// Path returns the keys that lead to the field, given the SQL of the operand's tokens.
func (o Operand) Path(sql string) (path []string) {
	for _, position := range o.keys {
		if values := Values(sql, nil); position < len(values) {
			path = append(path, values[position])
		}
	}
	return path
}

// RankedOperands returns the uses of a column that are compared by size, or searched for an extreme, without being converted.
func (t Tokens) RankedOperands(column string) (ranked []Operand) {
	for start, word := range t {
		if word != column {
			continue
		}
		operand, end := Operand{}, start+1
		for t.hasAt(end, "-") && t.hasAt(end+1, ">") {
			operand.AsText = t.hasAt(end+2, ">")
			end += len("->") + 1
			if operand.AsText {
				end++
			}
			operand.keys = append(operand.keys, end-1)
		}
		for t.hasAt(start-1, ".") {
			start -= 2
		}
		if t.ranksSpan(start, end) {
			ranked = append(ranked, operand)
		}
	}
	return ranked
}

func (t Tokens) hasAt(i int, words ...string) bool {
	return 0 <= i && i < len(t) && slices.Contains(words, t[i])
}

// ranksSpan is for the expression t[start:end].
func (t Tokens) ranksSpan(start, end int) bool {
	isArgument := t.hasAt(start-1, "(") && t.hasAt(end, ")", ",")
	switch {
	case isArgument && t.hasAt(start-2, "coalesce"):
		return t.ranksSpan(start-2, start+len(t[start:].until())+1)
	case isArgument && t.hasAt(start-2, "where", "and", "or", "not", "by", "(", "<", ">", "="):
		return t.hasAt(end, ")") && t.ranksSpan(start-1, end+1)
	case isArgument:
		return t.hasAt(start-2, "min", "max", "least", "greatest")
	case t.hasAt(end, "<", ">"):
		return !t.hasAt(end+1, ">", "@")
	case t.hasAt(end, ":"):
		return false
	case t.hasAt(start-1, "by"): // Any order will do for locking rows or for paging, which ascend.
		return t.hasAt(end, "desc")
	case t.hasAt(start-1, "="):
		return t.hasAt(start-2, "<", ">")
	}
	return t.hasAt(start-1, "<", ">") && !t.hasAt(start-2, "<", ">", "-", "@", "=")
}
