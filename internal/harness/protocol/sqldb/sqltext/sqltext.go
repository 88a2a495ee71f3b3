// Package sqltext answers the few questions about a statement that the server's
// reports leave open. It works on tokens and does not parse SQL.
package sqltext

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// value is the token for each literal and parameter.
const value = "?"

var token = regexp.MustCompile(`(?s)--[^\n]*|/\*.*?\*/|[eE]'(?:[^'\\]|\\.|'')*'|'(?:[^']|'')*'|"[^"]*"|\$?\d[\d.]*|[\pL_][\pL\d_]*|\S`)

// Tokens is SQL without its comments and values. Names are spelled as in the catalog.
type Tokens []string

// Split returns the tokens of one or more statements.
func Split(sql string) Tokens { return split(sql, func(string) string { return value }) }

// Values is like [Split], but has the text of each literal, and of each parameter that is given.
func Values(sql string, parameters []string) []string {
	return split(sql, func(text string) string {
		if n, err := strconv.Atoi(text[1:]); text[0] == '$' && err == nil && 1 <= n && n <= len(parameters) {
			return parameters[n-1]
		}
		return strings.Trim(strings.TrimLeft(text, "eE"), "'")
	})
}

func split(sql string, ofValue func(text string) string) (tokens Tokens) {
	for _, text := range token.FindAllString(sql, -1) {
		switch {
		case strings.HasPrefix(text, "--") || strings.HasPrefix(text, "/*"):
		case text[0] == '"':
			tokens = append(tokens, strings.Trim(text, `"`))
		case strings.HasSuffix(text, "'") || text != "$" && strings.Contains("$0123456789", text[:1]):
			tokens = append(tokens, ofValue(text))
		default:
			tokens = append(tokens, strings.ToLower(text))
		}
	}
	return tokens
}

func (t Tokens) String() string { return strings.Join(t, " ") }

// Has reports whether any of the words occurs.
func (t Tokens) Has(words ...string) bool {
	return slices.ContainsFunc(t, func(token string) bool { return slices.Contains(words, token) })
}

// Statements splits the tokens at each semicolon. None of the results is empty.
func (t Tokens) Statements() (statements []Tokens) {
	for len(t) > 0 {
		end := slices.Index(t, ";")
		if end < 0 {
			end = len(t)
		}
		if end > 0 {
			statements = append(statements, t[:end])
		}
		t = t[min(end+1, len(t)):]
	}
	return statements
}

// Arguments returns what is between the brackets if the tokens begin with a call of a function.
func (t Tokens) Arguments(function string) Tokens {
	if len(t) < 2 || t[0] != function || t[1] != "(" {
		return nil
	}
	return t[2:].until()
}

// OnlyBegins reports whether the tokens are one statement, which opens a transaction.
func (t Tokens) OnlyBegins() bool {
	return len(t) > 0 && (t[0] == "begin" || t[0] == "start" && t.Has("transaction")) && len(t.Statements()) == 1
}

// EndsTransaction reports whether the statement is a COMMIT or a full ROLLBACK.
func (t Tokens) EndsTransaction() bool {
	return len(t) > 0 && t[:1].Has("commit", "end", "rollback", "abort") && !t.Has("to")
}

// UsesServerClock reports whether the statement asks the server for the time.
func (t Tokens) UsesServerClock() bool {
	return t.Has("now", "current_timestamp", "localtimestamp", "clock_timestamp", "statement_timestamp", "transaction_timestamp")
}

// Aggregates reports whether the statement calls one of the usual aggregate functions.
func (t Tokens) Aggregates() bool {
	for i := 1; i < len(t); i++ {
		if t[i] == "(" && t[i-1:i].Has("sum", "count", "avg", "min", "max") {
			return true
		}
	}
	return false
}

// SortsResult reports whether some statement has an ORDER BY of its own. That of a subquery or a window does not order the result.
func (t Tokens) SortsResult() bool {
	for len(t) > 0 {
		statement := t.until()
		if len(statement.until("order")) < len(statement) {
			return true
		}
		t = t[min(len(statement)+1, len(t)):]
	}
	return false
}

// CollectsUnsorted reports whether the statement gathers rows into one value that shows their order, and sorts nothing.
func (t Tokens) CollectsUnsorted() bool {
	return t.Has("array_agg", "string_agg", "json_agg", "jsonb_agg", "json_arrayagg", "group_concat") && !t.Has("order")
}

// LocksRows reports whether the statement has a clause such as FOR UPDATE.
func (t Tokens) LocksRows() bool {
	return slices.ContainsFunc(t.clauses("for"), func(c Tokens) bool { return len(c) > 0 && c[:1].Has("update", "no", "share") })
}

// Returns reports whether the result may contain a column of a table. It may
// if the table is read through a view or a function.
func (t Tokens) Returns(table, column string) bool {
	for _, list := range slices.Concat(t.clauses("select", "from"), t.clauses("returning")) {
		for i, token := range list {
			all := token == "*" && (i == 0 || list[i-1:i].Has(",", ".", "distinct"))
			wholeRow := token == table && (i+1 == len(list) || list[i+1] != ".")
			if all || wholeRow || token == column {
				return true
			}
		}
	}
	return !t.Has(table)
}

// Checks reports whether a WHERE clause mentions a column.
func (t Tokens) Checks(column string) bool {
	return slices.ContainsFunc(t.clauses("where", "returning"), func(c Tokens) bool { return c.Has(column) })
}

// Orders reports whether a WHERE clause compares a column by size, as one does with an expiry.
func (t Tokens) Orders(column string) bool {
	return slices.ContainsFunc(t.conditions(column), func(c Tokens) bool { return c.Has("<", ">") && !c.isInequality() })
}

// Excludes reports whether a WHERE clause requires a column to differ from a value.
func (t Tokens) Excludes(column string) bool {
	return slices.ContainsFunc(t.conditions(column), Tokens.isInequality)
}

func (t Tokens) isInequality() bool {
	return slices.ContainsFunc([]string{"< >", "! =", "is distinct from"}, func(operator string) bool {
		return strings.Contains(t.String(), operator)
	})
}

// conditions returns the operands of AND and OR in the WHERE clauses that mention a column.
func (t Tokens) conditions(column string) (conditions []Tokens) {
	for _, clause := range t.clauses("where", "returning") {
		start := 0
		for i := range len(clause) + 1 {
			if i < len(clause) && clause[i] != "and" && clause[i] != "or" {
				continue
			}
			if clause[start:i].Has(column) {
				conditions = append(conditions, clause[start:i])
			}
			start = i + 1
		}
	}
	return conditions
}

// Assigns reports whether a SET clause assigns a column, and whether the server
// computes the value: from the column itself, a sequence, or its clock alone.
func (t Tokens) Assigns(column string) (assigned, computed bool) {
	expression := t.assignment(column)
	return expression != nil, expression.buildsOn(column) || expression.Has("nextval") || expression.UsesServerClock() && !expression.Has(value)
}

// UpdatesWithEarlyDraw reports whether DO UPDATE gives a column a number that the INSERT has drawn from a sequence.
// IsSerial says whether its default does so.
func (t Tokens) UpdatesWithEarlyDraw(column string, isSerial bool) bool {
	proposed := t.inserted(column)
	isDrawn := proposed.Has("nextval") || isSerial && (proposed == nil || proposed.Has("default"))
	expression := t.assignment(column)
	return isDrawn && expression.Has("excluded") && !expression.buildsOn(column)
}

// Inserts reports whether an INSERT may give a column a value of its own.
func (t Tokens) Inserts(column string) bool {
	proposed := t.inserted(column)
	return proposed != nil && !slices.Equal(proposed, Tokens{"default"})
}

// assignment returns what follows a column in a SET clause, or nil.
func (t Tokens) assignment(column string) Tokens {
	for _, list := range t.clauses("set", "where", "from", "returning") {
		for len(list) > 0 {
			item := list.until(",")
			list = list[min(len(item)+1, len(list)):]
			if target := item.until("="); target.Has(column) {
				return item[len(target):]
			}
		}
	}
	return nil
}

// buildsOn reports whether an expression uses the current value of a column. In
// COALESCE(value, column) and in CASE the column is only a fallback.
func (t Tokens) buildsOn(column string) bool {
	if strings.HasPrefix(t.String(), "= coalesce ( "+value) || t.Has("select") {
		return false
	}
	for i := 1; i < len(t); i++ {
		proposed := i >= 2 && t[i-2] == "excluded"
		if t[i] == column && !proposed && t[i-1] != "else" {
			return true
		}
	}
	return false
}

// clauses returns what follows each occurrence of a keyword.
func (t Tokens) clauses(keyword string, ends ...string) (clauses []Tokens) {
	for i, token := range t {
		if token == keyword {
			clauses = append(clauses, t[i+1:].until(ends...))
		}
	}
	return clauses
}

// until returns the tokens before the first of ends that is not in brackets, or
// before the end of the enclosing brackets or statement.
func (t Tokens) until(ends ...string) Tokens {
	depth := 0
	for i, token := range t {
		switch token {
		case "(", "[":
			depth++
		case ")", "]":
			depth--
		}
		if depth < 0 || token == ";" || depth == 0 && slices.Contains(ends, token) {
			return t[:i]
		}
	}
	return t
}
