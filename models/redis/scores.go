package redis

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/simulator/redistap"
)

// This file has the checks of a sorted set's scores that miniredis lacks.

func isNaN(score string) bool { return strings.EqualFold(strings.TrimLeft(score, "(+-"), "nan") }

// isOddBound reports whether C's strtod, which Redis uses, may read a bound differently from Go.
func isOddBound(bound string) bool {
	number := strings.ToLower(strings.TrimPrefix(bound, "("))
	_, err := strconv.ParseFloat(number, 64)
	return number == "" || errors.Is(err, strconv.ErrRange) || strings.Contains(number, "0x") || strings.ContainsAny(number, "_ \t\r\n")
}

// hasScoreBounds reports whether the two words after the key are a range of scores.
func (x *execution) hasScoreBounds() bool {
	return x.name == "ZCOUNT" || strings.HasSuffix(x.name, "BYSCORE") || x.name == "ZRANGE" && indexFold(x.args[4:], "BYSCORE") >= 0
}

// withLongInfinities spells out the bounds (-inf and (+inf, which miniredis would take as inclusive.
func withLongInfinities(args []string) []string {
	args = slices.Clone(args)
	bounds := args[2:4]
	for i, bound := range bounds {
		if strings.EqualFold(bound, "(-inf") || strings.EqualFold(bound, "(+inf") {
			bounds[i] = bound[:2] + "infinity"
		}
	}
	return args
}

// checkScores returns the error for a command on a sorted set, or "".
func (n *Node) checkScores(x *execution) Reply {
	switch {
	case x.name == "ZINCRBY":
		return n.checkIncrement(x.args[1], x.args[2], x.args[3])
	case x.name == "ZUNIONSTORE", x.name == "ZINTERSTORE":
		return n.checkSources(x)
	case x.name == "ZADD":
		return n.checkAddition(x.args[1], x.args[2:])
	case x.hasScoreBounds():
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

// checkSources is for a union or an intersection, whose destination miniredis would delete before it fails.
func (n *Node) checkSources(x *execution) Reply {
	factors := slices.Clone(x.args[3:])
	for i, key := range x.keysIn(x.name, x.args) {
		if reply := n.engine.run("ZCARD", key); i > 0 && reply[0] == '-' && n.engine.database().Type(key) != "set" {
			return reply
		}
		factors = slices.AppendSeq(factors, maps.Values(n.engine.members(qualify(x.database, key))))
	}
	if indexFold(x.args[3:], "WEIGHTS") >= 0 && slices.ContainsFunc(factors, isInfinite) { // For Redis, 0 times that is 0.
		n.deviates(redistap.OddScore)
	}
	return ""
}

func isInfinite(text string) bool {
	number, err := strconv.ParseFloat(text, 64)
	return err == nil && math.IsInf(number, 0)
}

// checkCombined reports the scores of a union or an intersection that Redis would have replaced by 0.
func (n *Node) checkCombined(key string) {
	for _, score := range n.engine.members(key) {
		if score == "-0" || isNaN(score) {
			n.deviates(redistap.OddScore)
		}
	}
}
