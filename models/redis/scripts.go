package redis

import (
	"cmp"
)

// The scripts that the clients of this package send.
const (
	// compareAndDelete releases a lock: it is that of the Redis documentation
	// ("Distributed Locks with Redis").
	compareAndDelete = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end`
	compareAndExpire = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end`
	// expireOrSet does what that of redsync's WithSetNXOnExtend does.
	expireOrSet = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2])
elseif redis.call("set", KEYS[1], ARGV[1], "NX", "PX", ARGV[2]) then return 1 else return 0 end`
	// setAndCount counts in KEYS[2] how often KEYS[1] was set. ARGV is what SET needs besides.
	setAndCount = `if redis.call("set", KEYS[1], unpack(ARGV)) then return redis.call("incr", KEYS[2]) else return 0 end`
)

// fence is the name of the counter of the lock called key.
func fence(key string) string { return key + ":fence" }

// script is what has to be known of one of these scripts.
type script struct {
	label string // in the history
	keys  string // how many it has
	least int    // and how many words its EVAL
}

// script is the script that c sends, if it is one of this package's.
func (c Command) script() (script, bool) {
	if c[0] != "EVAL" || len(c) < 3 {
		return script{}, false
	}
	var s script
	switch c[1] { // A map would hash the whole text on every message.
	case compareAndDelete:
		s = script{"EVAL", "1", 5}
	case compareAndExpire:
		s = script{"PEXPIRE", "1", 6}
	case expireOrSet:
		s = script{"EVAL", "1", 6}
	case setAndCount:
		s = script{"EVAL", "2", 6}
	default:
		return script{}, false
	}
	return s, c[2] == s.keys && len(c) >= s.least
}

// caller executes a command of a script.
type caller func(args ...string) Reply

// inGo does what one of these scripts does: Lua takes a hundred times as long. p is the
// script's keys and arguments.
func inGo(script string, call caller, p []string) Reply {
	if script == setAndCount {
		if call(append([]string{"SET", p[0]}, p[2:]...)...).Yes() {
			return call("INCR", p[1])
		}
		return zero
	}
	held := call("GET", p[0])
	switch mine := held != null && held.Label() == p[1]; {
	case mine && script == compareAndDelete:
		return call("DEL", p[0])
	case mine:
		return call("PEXPIRE", p[0], p[2])
	case script == expireOrSet && call("SET", p[0], p[1], "NX", "PX", p[2]).Yes():
		return one
	}
	return zero
}

// eval executes a script of from's: EVAL or EVALSHA; or SCRIPT, which keeps one. An error
// that a command answers ends it, and is the answer.
func (n *Node) eval(from string, c Command) Reply {
	if _, known := c.script(); known {
		if n.serving != nil { // A program may send EVALSHA next.
			n.engine.cacheScript(c[1])
		}
		return n.evalInGo(from, c)
	}
	return n.evalLua(from, c)
}

// evalInGo executes one of this package's scripts. It is separate from eval so that its closure
// stays on the stack.
func (n *Node) evalInGo(from string, c Command) Reply {
	if c[1] == compareAndDelete {
		if reply, ok := n.releasePlain(from, c[3], c[4]); ok {
			return reply
		}
	}
	n.script = scriptRun{running: true}
	defer func() { n.script = scriptRun{} }()
	var failed Reply
	reply := inGo(c[1], func(args ...string) Reply {
		if failed != "" {
			return failed
		}
		reply := n.do(from, args[0], args)
		if reply[0] == '-' {
			failed = reply
		}
		return reply
	}, c[3:])
	return cmp.Or(failed, reply)
}
