package redis

import (
	"math"
	"slices"
	"strings"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
)

// The node serves every command that reads or sets an expiry itself, because miniredis holds a
// TTL in a time.Duration, which overflows after 292 years.

const syntaxError Reply = "-ERR syntax error\r\n"

// timeArgument is how a command or an option states a time.
type timeArgument struct {
	// unit is in milliseconds.
	unit     int64
	absolute bool
}

var timeArguments = map[string]timeArgument{
	"EX": {1000, false}, "SETEX": {1000, false}, "EXPIRE": {1000, false}, "TTL": {1000, false},
	"PX": {1, false}, "PSETEX": {1, false}, "PEXPIRE": {1, false}, "PTTL": {1, false},
	"EXAT": {1000, true}, "EXPIREAT": {1000, true}, "EXPIRETIME": {1000, true},
	"PXAT": {1, true}, "PEXPIREAT": {1, true}, "PEXPIRETIME": {1, true},
}

// deadline returns the expiry that a command asks for, by the clock that reads now. Its word is
// the command or option before the amount. Only EXPIRE and its variants take less than 1.
func (x *execution) deadline(word, amount string, now int64) (when int64, failure Reply) {
	n, ok := parseInteger(amount)
	if !ok {
		return 0, notInteger
	}
	format, base := timeArguments[word], x.date
	if format.absolute {
		base = 0
	}
	if n > (math.MaxInt64-base)/format.unit || n < math.MinInt64/format.unit || n <= 0 && !strings.Contains(word, "EXPIRE") {
		return 0, Reply("-ERR invalid expire time in '" + strings.ToLower(x.name) + "' command\r\n")
	}
	date, lead := max(base+n*format.unit, 1), now-x.date
	return min(date, never-1-max(lead, 0)) + lead, ""
}

// runTimed executes a command that concerns an expiry. It returns "" for any other.
func (n *Node) runTimed(x *execution, now int64) Reply {
	switch x.name {
	case "SET":
		return n.set(x, x.args[2], x.args[3:], now)
	case "SETEX":
		return n.set(x, x.args[3], []string{"EX", x.args[2]}, now)
	case "PSETEX":
		return n.set(x, x.args[3], []string{"PX", x.args[2]}, now)
	case "GETEX":
		return n.getEx(x, now)
	case "EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT":
		return n.expireCommand(x, now)
	case "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME":
		return n.timeToLive(x, now)
	}
	return ""
}

// writeOptions are the options of SET and GETEX.
type writeOptions struct {
	nx, xx, get bool
	// expiry is EX, PX, EXAT, PXAT, KEEPTTL, PERSIST or empty.
	expiry, amount string
}

func parseWriteOptions(words []string, allowed ...string) (o writeOptions, ok bool) {
	for i := 0; i < len(words); i++ {
		word := strings.ToUpper(words[i])
		timed := word == "EX" || word == "PX" || word == "EXAT" || word == "PXAT"
		switch {
		case !timed && !slices.Contains(allowed, word):
			return o, false
		case word == "NX":
			o.nx = true
		case word == "XX":
			o.xx = true
		case word == "GET":
			o.get = true
		case o.expiry != "" && o.expiry != word, timed && i+1 == len(words):
			return o, false
		case timed:
			i++
			o.expiry, o.amount = word, words[i]
		default:
			o.expiry = word
		}
	}
	return o, !o.nx || !o.xx
}

// when returns the expiry of a key after the command. Current is that which it has.
func (o writeOptions) when(x *execution, current, now int64) (int64, Reply) {
	switch o.expiry {
	case "", "PERSIST":
		return never, ""
	case "KEEPTTL":
		return current, ""
	}
	return x.deadline(o.expiry, o.amount, now)
}

func (n *Node) set(x *execution, value string, options []string, now int64) Reply {
	o, ok := parseWriteOptions(options, "NX", "XX", "GET", "KEEPTTL")
	if !ok {
		return syntaxError
	}
	key := x.args[1]
	current := n.keys[x.key()].when
	when, failure := o.when(x, current, now)
	if failure != "" {
		return failure
	}
	done, refused := okay, null
	if o.get {
		if done = n.engine.run("GET", key); done[0] == '-' {
			return done
		}
		refused = done
	}
	if o.nx && current != 0 || o.xx && current == 0 {
		return refused
	}
	if when != 0 && when < now && !n.serving.release().Before(redistap.Version{8, 0}) {
		n.deviates(redistap.PastExpiry)
	}
	n.engine.del(key)
	n.engine.create(bufferedKey{key, value, when})
	return done
}

func (n *Node) getEx(x *execution, now int64) Reply {
	o, ok := parseWriteOptions(x.args[2:], "PERSIST")
	if !ok {
		return syntaxError
	}
	key := x.args[1]
	value := n.engine.run("GET", key)
	if value[0] == '-' || value == null || o.expiry == "" {
		return value
	}
	when, failure := o.when(x, never, now)
	if failure != "" {
		return failure
	}
	n.expireAt(key, when, now)
	return value
}

func (n *Node) expireAt(key string, when, now int64) {
	if when <= now {
		n.engine.del(key)
	} else {
		n.engine.setExpiry(key, when)
	}
}

// expireCommand serves EXPIRE and its variants.
func (n *Node) expireCommand(x *execution, now int64) Reply {
	options := x.args[3:]
	for _, option := range options {
		if indexFold([]string{"NX", "XX", "GT", "LT"}, option) < 0 {
			return Reply("-ERR Unsupported option " + strings.Join(strings.Fields(option), " ") + "\r\n")
		}
	}
	has := func(option string) bool { return indexFold(options, option) >= 0 }
	switch {
	case has("NX") && (has("XX") || has("GT") || has("LT")):
		return "-ERR NX and XX, GT or LT options at the same time are not compatible\r\n"
	case has("GT") && has("LT"):
		return "-ERR GT and LT options at the same time are not compatible\r\n"
	}
	when, failure := x.deadline(x.name, x.args[2], now)
	switch current := n.keys[x.key()].when; {
	case failure != "":
		return failure
	case current == 0, has("NX") && current != never, has("XX") && current == never:
		return zero
	case has("GT") && when <= current, has("LT") && when >= current:
		return zero
	}
	n.expireAt(x.args[1], when, now)
	return one
}

// timeToLive serves TTL and its variants.
func (n *Node) timeToLive(x *execution, now int64) Reply {
	when, format := n.keys[x.key()].when, timeArguments[x.name]
	switch when {
	case 0:
		return Reply(resp.Int(-2))
	case never:
		return Reply(resp.Int(-1))
	}
	amount := max(when-now, 0)
	if format.absolute {
		amount += x.date
	}
	rounded := amount/format.unit + amount%format.unit*2/format.unit
	return integer(rounded)
}
