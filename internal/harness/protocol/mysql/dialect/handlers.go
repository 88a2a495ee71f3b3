package dialect

import (
	"slices"
	"strings"
)

// What a statement's own data, schema or contention causes also happens in a test. These are the classes of SQLSTATE for
// that, and the codes that routines usually catch. Any other condition may be a failure of the server.
var (
	ordinaryClasses = []string{"01", "02", "21", "22", "23", "40", "42", "45"}
	ordinaryCodes   = []string{
		"1022", "1048", "1062", "1169", "1216", "1217", "1364", "1451", "1452", "1586", "3819", // constraints
		"1172", "1242", "1264", "1265", "1292", "1329", "1365", "1366", "1406", "1690", // values and row counts
		"1050", "1051", "1054", "1060", "1061", "1091", "1146", "1826", // definitions
		"1205", "1213", "3058", "3572", // contention
		"1642", "1643", "1644", // SIGNAL
	}
)

// CatchesServerFailure reports whether a routine has a handler or a named condition for an error that is not ordinary.
func CatchesServerFailure(body string) bool {
	return catches(body, func(condition string) bool { return !isOrdinary(condition) })
}

// CatchesLockTimeout reports whether it has one for error 1205, whose SQLSTATE is HY000.
func CatchesLockTimeout(body string) bool {
	return catches(body, func(condition string) bool { return condition == "1205" || strings.Trim(condition, `'"`) == "HY000" })
}

// catches reports whether a routine names SQLEXCEPTION, or an error code or SQLSTATE that matches, as a condition.
func catches(body string, matches func(condition string) bool) bool {
	tokens, inConditions := lex(body), false
	for i, t := range tokens {
		switch {
		case t.is("for") && i > 0 && tokens[i-1].is("handler", "condition"):
			inConditions = true
		case !inConditions:
		case t.is("sqlexception"), t.word == value && matches(body[t.from:t.to]):
			return true
		case t.is("sqlstate", "value", "not", ","):
		default: // A condition ends here.
			inConditions = i+1 < len(tokens) && tokens[i+1].is(",")
		}
	}
	return false
}

// isOrdinary takes an error code, or an SQLSTATE in quotes.
func isOrdinary(condition string) bool {
	if state := strings.Trim(condition, `'"`); state != condition {
		return slices.Contains(ordinaryClasses, state[:min(2, len(state))])
	}
	return slices.Contains(ordinaryCodes, condition)
}
