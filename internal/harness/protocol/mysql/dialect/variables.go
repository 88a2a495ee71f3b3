package dialect

import (
	"regexp"
	"slices"
	"strings"
)

// Variable is a system variable that a statement sets. For a form such as SET NAMES, it is the keyword.
type Variable struct {
	Name, Value string
	// Global means that it is set for the whole server.
	Global bool
}

var variableHint = regexp.MustCompile(`(?i)/\*\+[^*]*\bSET_VAR\s*\(\s*(\w+)`)

// Variables returns what some statements set, up to the first that defines a routine.
func Variables(sql string) (all []Variable) {
	for _, match := range variableHint.FindAllStringSubmatch(sql, -1) {
		all = append(all, Variable{Name: strings.ToLower(match[1])})
	}
	for tokens := lex(sql); len(tokens) > 0; {
		statement := tokens[:extent(tokens, 0)]
		tokens = tokens[min(len(statement)+1, len(tokens)):]
		if startsWith(statement, "create") && slices.ContainsFunc(statement, func(t token) bool { return t.is(Routines...) }) {
			break
		}
		if startsWith(statement, "set") {
			all = append(all, assignments(sql, statement[1:])...)
		}
	}
	return all
}

// Routines holds the things whose definitions have statements inside.
var Routines = []string{"procedure", "function", "trigger", "event"}

func assignments(sql string, list []token) (all []Variable) {
	for len(list) > 0 {
		item := list[:extent(list, 0, ",")]
		list = list[min(len(item)+1, len(list)):]
		var v Variable
		for len(item) > 1 && slices.Contains(scopes, strings.TrimPrefix(item[0].word, "@@")) {
			v.Global, item = v.Global || item[0].is("global", "@@global", "persist", "@@persist"), item[1:]
		}
		if len(item) == 0 {
			continue
		}
		last := item[len(item)-1]
		v.Name, v.Value = strings.TrimPrefix(item[0].word, "@@"), strings.ToLower(strings.Trim(sql[last.from:last.to], `'"`))
		if !strings.HasPrefix(v.Name, "@") { // That would be the user's own.
			all = append(all, v)
		}
		if item[0].is("transaction", "role", "default") { // Their commas separate no assignments.
			break
		}
	}
	return all
}

// scopes holds the words that may come before the name of a variable.
var scopes = []string{"global", "persist", "persist_only", "session", "local", "."}
