package redis

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/simulator/redistap"
)

// This file corrects miniredis where it leaves other keys or TTLs than Redis 7.0 and 8.8 do.

func (n *Node) runCorrected(x *execution) Reply {
	e, args := n.engine, x.args
	switch x.name {
	case "SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE", "ZUNIONSTORE", "ZINTERSTORE", "BITOP":
		reply := e.run(args...)
		if reply == zero {
			e.run("DEL", args[x.first])
		} else if reply.Yes() {
			e.setExpiry(args[x.first], never)
		}
		return reply
	case "RPOPLPUSH", "LMOVE", "SMOVE":
		if was, exists := n.keys[x.key()]; exists && args[1] == args[2] { // The key is never empty in between.
			defer e.setExpiry(args[1], was.when)
		}
	case "SETRANGE":
		if offset, ok := parseInteger(args[2]); ok && offset >= 0 && args[3] == "" {
			return e.run("STRLEN", args[1])
		}
	case "ZPOPMIN", "ZPOPMAX":
		if len(args) == 3 && args[2] == "0" {
			return e.run("ZRANGE", args[1], "1", "0")
		}
	case "HINCRBY":
		old, _ := parseInteger(e.database().HGet(args[1], args[2])) // A missing field counts as 0.
		if step, ok := parseInteger(args[3]); ok && (step > 0 && old > math.MaxInt64-step || step < 0 && old < math.MinInt64-step) {
			return "-ERR increment or decrement would overflow\r\n"
		}
	case "INCRBYFLOAT":
		old, err := e.database().Get(args[1])
		if (err == nil || !e.database().Exists(args[1])) && (isInfinite(old) || isInfinite(args[2])) {
			return infiniteSum
		}
	case "HINCRBYFLOAT":
		if isInfinite(args[3]) {
			return "-ERR value is NaN or Infinity\r\n"
		}
		if isInfinite(e.database().HGet(args[1], args[2])) {
			return infiniteSum
		}
	case "ZADD":
		if movesAgainstItsCondition(args) && e.run("ZSCORE", args[1], args[len(args)-1]).Yes() {
			return null
		}
	}
	return e.run(args...)
}

const infiniteSum Reply = "-ERR increment would produce NaN or Infinity\r\n"

func isInfinite(text string) bool {
	number, err := strconv.ParseFloat(text, 64)
	return err == nil && math.IsInf(number, 0)
}

// movesAgainstItsCondition reports whether a ZADD with INCR fails its GT or LT for any member that exists.
func movesAgainstItsCondition(args []string) bool {
	has := func(option string) bool { return indexFold(args[2:len(args)-2], option) >= 0 }
	step, err := strconv.ParseFloat(args[len(args)-2], 64)
	return err == nil && has("INCR") && !has("NX") && has("GT") != has("LT") && (has("GT") && step <= 0 || has("LT") && step >= 0)
}

// onlyReads reports whether a qualified key is just a source of a command that stores its result.
func (x *execution) onlyReads(key string) bool {
	return (x.name == "BITOP" || strings.HasSuffix(x.name, "STORE")) && nameOf(key) != x.args[x.first]
}

// watchedContent returns the key of a command that counts for WATCH only if it changes something, which its reply does not
// tell. It is nil for other commands, and if nobody watches the key.
func (n *Node) watchedContent(x *execution) *redistap.State {
	switch last := x.args[len(x.args)-1]; {
	case slices.Contains([]string{"ZADD", "LINSERT", "LPOP", "RPOP", "ZPOPMIN", "ZPOPMAX"}, x.name),
		x.name == "GETEX" && strings.EqualFold(last, "PERSIST"), x.name == "SETRANGE" && last == "":
		if slices.ContainsFunc(n.sessions, func(s *session) bool { return slices.Contains(s.watched, x.key()) }) {
			return new(n.state(x.key()))
		}
	}
	return nil
}

func (n *Node) stillHas(key string, content *redistap.State) bool {
	return content != nil && reflect.DeepEqual(*content, n.state(key))
}
