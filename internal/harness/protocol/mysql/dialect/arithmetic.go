package dialect

import "slices"

// timeFunctions holds those whose result becomes its digits when it is used as a number.
var timeFunctions = slices.Concat(clocks, []string{"localtime", "curtime", "current_time", "utc_time", "curdate", "current_date",
	"utc_date", "from_unixtime", "date_add", "date_sub", "timestampadd", "convert_tz"})

// AddsToDigits reports whether a statement has a time, or one of some columns, as an operand of + or - without INTERVAL.
func AddsToDigits(sql string, columns []string) bool {
	tokens := lex(sql)
	isTime := func(i int) bool {
		return i >= 0 && (tokens[i].is(timeFunctions...) || slices.Contains(columns, tokens[i].word))
	}
	for i := 1; i+1 < len(tokens); i++ {
		if !tokens[i].is("+", "-") || tokens[i+1].is("interval") || endsWithInterval(tokens[:i]) {
			continue
		}
		right := i + 1
		for startsWith(tokens[right:], "", ".", "") {
			right += 2
		}
		if isTime(lastOperand(tokens[:i])) || isTime(right) {
			return true
		}
	}
	return false
}

// TakesUTCForLocal reports whether a statement passes the time in UTC to UNIX_TIMESTAMP, without converting it.
func TakesUTCForLocal(sql string) bool {
	tokens := lex(sql)
	for i := range tokens {
		if !startsWith(tokens[i:], "unix_timestamp", "(", "") {
			continue
		}
		argument := tokens[i+2:]
		argument = argument[:extent(argument, tokens[i+1].depth+1)]
		has := func(words ...string) bool {
			return slices.ContainsFunc(argument, func(t token) bool { return t.is(words...) })
		}
		if has("utc_timestamp", "utc_date") && !has("convert_tz") {
			return true
		}
	}
	return false
}

// lastOperand returns the position of the name with which some tokens end, apart from any arguments. It may be negative.
func lastOperand(tokens []token) int {
	i := len(tokens) - 1
	if last := tokens[i]; last.is(")") {
		for i >= 0 && !(tokens[i].is("(") && tokens[i].depth == last.depth) {
			i--
		}
		i--
	}
	return i
}

func endsWithInterval(tokens []token) bool {
	return tokens[len(tokens)-1].is("microsecond", "second", "minute", "hour", "day", "week", "month", "quarter", "year") &&
		slices.ContainsFunc(tokens, func(t token) bool { return t.is("interval") })
}
