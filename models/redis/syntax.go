package redis

import (
	"strconv"
	"strings"
)

// sessionArities holds the arities of the commands that are not in commands.
var sessionArities = map[string]int{
	"EVAL": -3, "EVALSHA": -3, "EVAL_RO": -3, "EVALSHA_RO": -3, "SCRIPT": -2,
	"MULTI": 1, "EXEC": 1, "DISCARD": 1, "WATCH": -2, "UNWATCH": 1,
	"AUTH": -2, "SELECT": 2, "CLIENT": -2, "CONFIG": -2, "SUBSCRIBE": -2, "PSUBSCRIBE": -2, "WAIT": 3, "SENTINEL": -2,
	"BLPOP": -3, "BRPOP": -3, "BZPOPMIN": -3, "BZPOPMAX": -3, "BRPOPLPUSH": 4, "BLMOVE": 6,
}

// hasArity reports whether a command has a possible number of words. As in the reply to
// COMMAND, a negative arity is a minimum.
func hasArity(name string, c Command) bool {
	if info, basic := describe(name, c); basic {
		return fits(info.arity, c)
	}
	return fits(sessionArities[name], c)
}

func fits(arity int, c Command) bool { return len(c) == arity || arity <= 0 && len(c) >= -arity }

// parseInteger accepts only the shortest form of a number, as Redis does: not +10, 010 or -0.
func parseInteger(text string) (int64, bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil && (text == "0" || text[0] != '+' && !strings.HasPrefix(strings.TrimPrefix(text, "-"), "0"))
}

// integerArguments holds the positions at which miniredis reads an integer too leniently.
var integerArguments = map[string][]int{
	"INCRBY": {2}, "DECRBY": {2}, "HINCRBY": {3}, "LRANGE": {2, 3}, "LTRIM": {2, 3}, "LREM": {2}, "LINDEX": {2},
	"GETRANGE": {2, 3}, "ZREMRANGEBYRANK": {2, 3}, "LPOP": {2}, "RPOP": {2}, "ZPOPMIN": {2}, "ZPOPMAX": {2},
}

// checkIntegers returns the error for an argument or a counter that is not an integer, or "".
func (n *Node) checkIntegers(x *execution) Reply {
	if x.name == "LINDEX" && n.engine.database().Type(x.args[1]) != "list" { // It looks at the key first.
		return n.engine.run(x.name, x.args[1], "0")
	}
	for _, i := range integerArguments[x.name] {
		if i >= len(x.args) {
			break
		}
		if _, ok := parseInteger(x.args[i]); !ok {
			return notInteger
		}
	}
	var counter string
	switch x.name {
	case "INCR", "DECR", "INCRBY", "DECRBY":
		counter = n.keys[x.key()].value
	case "HINCRBY":
		counter = n.engine.database().HGet(x.args[1], x.args[2])
	}
	if _, ok := parseInteger(counter); counter != "" && !ok {
		return notInteger
	}
	return ""
}
