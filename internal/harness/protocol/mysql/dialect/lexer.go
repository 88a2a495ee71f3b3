// Package dialect works on the text of MySQL's SQL: it splits scripts, gives statements the tokens
// of package sqltext, and makes queries report their rows. It does not parse SQL.
package dialect

import (
	"regexp"
	"slices"
	"strings"
)

const (
	comment = `--(?:[ \t][^\n]*)?(?:\n|$)|#[^\n]*|/\*.*?\*/`
	literal = `'(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*"`
	quoted  = "`(?:[^`]|``)*`"
)

var (
	lexeme  = regexp.MustCompile(`(?s)(` + comment + `)|((?:_\w+|[xXbBnN])?(?:` + literal + `)|\?|0x[[:xdigit:]]+|\d[\d.]*\b)|` + quoted + `|[\pL\d_$@]+|\S`)
	inQuote = strings.NewReplacer("``", "`", "`", "")
)

// value is the word of each literal and parameter.
const value = "?"

// token is a piece of a statement other than a comment.
type token struct {
	// word is a name or keyword in lower case and without quotes, or else value, or a sign.
	word string
	// from and to are where it is in the statement.
	from, to int
	// depth counts the brackets around it. A bracket is outside itself.
	depth  int
	quoted bool
}

// is reports whether the token is one of some keywords or signs.
func (t token) is(words ...string) bool { return !t.quoted && slices.Contains(words, t.word) }

func lex(sql string) (tokens []token) {
	depth := 0
	for _, match := range lexeme.FindAllStringSubmatchIndex(sql, -1) {
		text := sql[match[0]:match[1]]
		t := token{word: strings.ToLower(text), from: match[0], to: match[1], depth: depth}
		switch {
		case match[2] >= 0:
			continue
		case match[4] >= 0:
			t.word = value
		case text[0] == '`':
			t.word, t.quoted = inQuote.Replace(t.word), true
		case text == "(":
			depth++
		case text == ")":
			depth--
			t.depth = depth
		}
		tokens = append(tokens, t)
	}
	return tokens
}

// extent returns how many tokens come before the first of some keywords that is not in brackets, or
// before the end of the enclosing brackets or statement.
func extent(tokens []token, depth int, ends ...string) int {
	for i, t := range tokens {
		if t.depth < depth || t.is(";") || t.depth == depth && t.is(ends...) {
			return i
		}
	}
	return len(tokens)
}

// Fill returns a statement on one line, with values in place of its parameters.
func Fill(sql string, values []string) string {
	var filled strings.Builder
	end := 0
	for _, t := range lex(sql) {
		if t.from > end && end > 0 {
			filled.WriteByte(' ')
		}
		text := sql[t.from:t.to]
		if end = t.to; text == "?" && len(values) > 0 {
			text, values = values[0], values[1:]
		}
		filled.WriteString(text)
	}
	return filled.String()
}

// LockName returns the first argument of the first function for named locks in a statement, or "".
func LockName(sql string) string {
	tokens := lex(sql)
	i := slices.IndexFunc(tokens, func(t token) bool { return t.is("get_lock", "release_lock", "is_used_lock", "is_free_lock") })
	if i < 0 || i+2 >= len(tokens) {
		return ""
	}
	var name strings.Builder
	argument := tokens[i+2:]
	for _, t := range argument[:extent(argument, tokens[i].depth+1, ",")] {
		name.WriteString(strings.ToLower(strings.Trim(sql[t.from:t.to], `'"`)))
	}
	return name.String()
}
