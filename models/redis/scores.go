package redis

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/simulator/redistap"
)

// This file has the checks of a sorted set's scores that miniredis lacks.

func isNaN(score string) bool { return strings.EqualFold(strings.TrimLeft(score, "(+-"), "nan") }

func isOddBound(bound string) bool {
	return indexFold([]string{"", "(", "(inf", "(+inf", "(-inf"}, bound) >= 0
}

// checkScores returns the error for a command on a sorted set, or "".
func (n *Node) checkScores(x *execution) Reply {
	switch {
	case x.name == "ZINCRBY":
		return n.checkIncrement(x.args[1], x.args[2], x.args[3])
	case x.name == "ZUNIONSTORE", x.name == "ZINTERSTORE": // miniredis would delete the destination before it fails.
		for _, source := range x.keysIn(x.name, x.args)[1:] {
			if reply := n.engine.run("ZCARD", source); reply[0] == '-' && n.engine.database().Type(source) != "set" {
				return reply
			}
		}
	case x.name == "ZADD":
		return n.checkAddition(x.args[1], x.args[2:])
	case x.name == "ZCOUNT", strings.HasSuffix(x.name, "BYSCORE"), x.name == "ZRANGE" && indexFold(x.args[4:], "BYSCORE") >= 0:
		if slices.ContainsFunc(x.args[2:4], isNaN) {
			return "-ERR min or max is not a float\r\n"
		}
		if slices.ContainsFunc(x.args[2:4], isOddBound) {
			n.deviates(redistap.OddScore)
		}
	}
	return ""
}

func (n *Node) checkAddition(key string, words []string) Reply {
	pairs := words
	for len(pairs) > 0 && indexFold([]string{"NX", "XX", "GT", "LT", "CH", "INCR"}, pairs[0]) >= 0 {
		pairs = pairs[1:]
	}
	for pair := range slices.Chunk(pairs, 2) {
		if isNaN(pair[0]) {
			return notFloat
		}
	}
	switch options := words[:len(words)-len(pairs)]; {
	case indexFold(options, "INCR") < 0:
	case len(pairs) > 2:
		return "-ERR INCR option supports a single increment-element pair\r\n"
	case len(pairs) == 2 && indexFold(options, "NX") < 0:
		return n.checkIncrement(key, pairs[0], pairs[1])
	}
	return ""
}

func (n *Node) checkIncrement(key, amount, member string) Reply {
	step, err := strconv.ParseFloat(amount, 64)
	if err != nil || math.IsNaN(step) {
		return notFloat
	}
	if old, err := n.engine.database().ZScore(key, member); err == nil && math.IsNaN(old+step) {
		return "-ERR resulting score is not a number (NaN)\r\n"
	}
	return ""
}

// checkCombined reports the scores of a union or an intersection that Redis would have replaced by 0.
func (n *Node) checkCombined(key string) {
	for _, score := range n.engine.members(key) {
		if score == "-0" || isNaN(score) {
			n.deviates(redistap.OddScore)
		}
	}
}
