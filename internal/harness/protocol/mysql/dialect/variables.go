package dialect

import (
	"regexp"
	"slices"
	"strings"
)

// Variable is a system variable that a statement sets. For a form such as SET NAMES, it is the keyword.
type Variable struct {
	// Value is empty for an expression.
	Name, Value string
	// Global means that it is set for the whole server.
	Global bool
	// Deferred means that it takes effect only when the server restarts.
	Deferred bool
}

var (
	hints        = regexp.MustCompile(`(?s)/\*\+.*?\*/`)
	variableHint = regexp.MustCompile(`(?i)\bSET_VAR\s*\(\s*(\w+)`)
)

func hinted(sql string) (all []Variable) {
	for _, match := range variableHint.FindAllStringSubmatch(strings.Join(hints.FindAllString(sql, -1), ""), -1) {
		all = append(all, Variable{Name: strings.ToLower(match[1])})
	}
	return all
}

// Variables returns what some statements set, up to the first that defines a routine.
func Variables(sql string) []Variable {
	all := hinted(sql)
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

// InRoutine returns the system variables that the body of a routine sets, and its verbs that act beyond rows and variables.
func InRoutine(body string) (verbs []string, set []Variable) {
	tokens, locals, inHandler := lex(body), []string{"new"}, false
	for i, t := range tokens {
		begins := i == 0 || tokens[i-1].is(";", "begin", "then", "else", "do", "loop", "repeat")
		switch rest := tokens[i+1:]; {
		case t.is("declare"):
			for j := 0; j < len(rest) && (j == 0 || rest[j-1].is(",")); j += 2 {
				locals = append(locals, rest[j].word)
			}
			inHandler = len(rest) > 1 && rest[1].is("handler")
		case t.is("set") && (begins || inHandler):
			set = append(set, assignments(body, rest[:extent(rest, 0)])...)
		case t.is(";", "begin", "update", "insert", "replace", "signal", "resignal"): // A handler's action has begun.
			inHandler = false
		case begins && t.is("kill", "xa", "prepare", "handler", "flush", "reset", "grant", "revoke", "install", "purge", "stop"):
			verbs = append(verbs, t.word)
		}
	}
	isLocal := func(v Variable) bool { return !v.Global && slices.Contains(locals, v.Name) }
	return verbs, append(slices.DeleteFunc(set, isLocal), hinted(body)...)
}

// Routines holds the things whose definitions have statements inside.
var Routines = []string{"procedure", "function", "trigger", "event"}

func assignments(sql string, list []token) (all []Variable) {
	// A keyword such as GLOBAL also holds for the later assignments, unlike a prefix such as @@global.
	keyword := ""
	for len(list) > 0 {
		item := list[:extent(list, 0, ",")]
		list = list[min(len(item)+1, len(list)):]
		if len(item) == 0 {
			continue
		}
		if item[0].is(scopes...) {
			keyword = item[0].word
		}
		scope, prefixed := strings.CutPrefix(item[0].word, "@@")
		if !prefixed {
			scope = keyword
		}
		for len(item) > 1 && slices.Contains(scopes, strings.TrimPrefix(item[0].word, "@@")) {
			item = item[1:]
		}
		v := Variable{Name: strings.TrimPrefix(item[0].word, "@@"), Deferred: scope == "persist_only"}
		v.Global = v.Deferred || scope == "global" || scope == "persist"
		if len(item) == extent(item, 0, "=")+2 {
			last := item[len(item)-1]
			v.Value = strings.ToLower(strings.Trim(sql[last.from:last.to], `'"`))
		}
		if !strings.HasPrefix(v.Name, "@") { // That would be the user's own.
			all = append(all, v)
		}
		if item[0].is("transaction") && slices.ContainsFunc(slices.Concat(item, list), func(t token) bool { return t.is("uncommitted") }) {
			all = append(all, Variable{Name: "transaction_isolation", Value: "read-uncommitted", Global: v.Global})
		}
		if item[0].is("transaction", "role", "default") { // Their commas separate no assignments.
			break
		}
	}
	return all
}

// scopes holds the words that may come before the name of a variable.
var scopes = []string{"global", "persist", "persist_only", "session", "local", "."}
