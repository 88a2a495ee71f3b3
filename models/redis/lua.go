package redis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redislua"
	"locksim/internal/simulator/redistap"
	"locksim/sim"
)

// maxCompiled bounds the compiled scripts that an engine keeps from one run to the next.
const maxCompiled = 256

const compileError = "-ERR Error compiling script (new function): "

// scriptRun is the state of the script that a node is executing.
type scriptRun struct {
	running, readOnly bool
	// ignoresMemory means that full memory no longer refuses its commands. A script that has
	// begun to write must run to its end.
	ignoresMemory bool
	// wasRefused means that the node's state has refused one of its commands.
	wasRefused bool
	// keys holds those that it has declared.
	keys []string
}

func isScripting(name string) bool {
	switch name {
	case "EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "SCRIPT":
		return true
	}
	return false
}

// cacheScript stores a script for EVALSHA. It returns an error reply for one that does not compile.
func (e *engine) cacheScript(text string) (*redislua.Script, Reply) {
	script := e.compiled[text]
	if script == nil {
		var err error
		if script, err = redislua.Compile(text); err != nil {
			return nil, Reply(compileError + strings.Join(strings.Fields(err.Error()), " ") + "\r\n")
		}
		if len(e.compiled) == maxCompiled {
			clear(e.compiled)
		}
		e.compiled[text] = script
	}
	e.scripts[script.Digest] = script
	return script, ""
}

// scriptCommand serves SCRIPT.
func (e *engine) scriptCommand(c Command) Reply {
	switch subcommand := strings.ToUpper(c[1]); {
	case subcommand == "LOAD" && len(c) == 3:
		script, failure := e.cacheScript(c[2])
		if script == nil {
			return failure
		}
		return Reply(resp.Bulk(script.Digest))
	case subcommand == "FLUSH":
		clear(e.scripts)
		return okay
	case subcommand == "EXISTS" && len(c) > 2:
		exist := slices.Repeat([]string{string(zero)}, len(c)-2)
		for i, digest := range c[2:] {
			if e.scripts[strings.ToLower(digest)] != nil {
				exist[i] = string(one)
			}
		}
		return Reply(resp.Array(exist...))
	case subcommand == "LOAD", subcommand == "EXISTS":
		return wrongArity("script|" + subcommand)
	case subcommand == "KILL":
		return "-NOTBUSY No scripts in execution right now.\r\n"
	}
	return unknownSubcommand("SCRIPT", c[1])
}

// evalLua serves the scripting commands.
func (n *Node) evalLua(from string, c Command) Reply {
	name := strings.ToUpper(c[0])
	switch {
	case !hasArity(name, c):
		return wrongArity(name)
	case name == "SCRIPT":
		return n.checkCompilation(n.engine.scriptCommand(c))
	}
	keys, ok := parseInteger(c[2])
	switch {
	case !ok:
		return notInteger
	case keys < 0:
		return "-ERR Number of keys can't be negative\r\n"
	case keys > int64(len(c)-3):
		return "-ERR Number of keys can't be greater than number of args\r\n"
	}
	script, failure := n.engine.scripts[strings.ToLower(c[1])], Reply("-NOSCRIPT No matching script. Please use EVAL.\r\n")
	if !strings.Contains(name, "SHA") {
		script, failure = n.engine.cacheScript(c[1])
	}
	if script == nil {
		return n.checkCompilation(failure)
	}
	readOnly := strings.HasSuffix(name, "_RO") || script.Has("no-writes")
	if script.Flags != nil && !readOnly { // A script with flags is checked as a whole.
		if refusal := n.refusal(command{writes: true, grows: !script.Has("allow-oom")}); refusal != "" {
			return refusal
		}
	}
	n.script = scriptRun{running: true, readOnly: readOnly, ignoresMemory: script.Flags != nil, keys: c[3 : 3+keys]}
	defer func() { n.script = scriptRun{} }()
	if s := n.serving; s != nil {
		defer func(selected int) { s.database = selected }(s.database)
	}
	return Reply(script.Run(redislua.Server{
		Call:         func(args ...string) string { return string(n.scriptCall(from, args)) },
		Guards:       n.guardsInScript,
		Version:      n.serving.release(),
		ShortNumbers: n.serving.hasShortNumbers(),
		Deviates:     n.deviatesInScript,
		IsExact:      sim.PerRun[redistap.Scripts](n.server.World()).AreExact,
		Epoch:        time.Unix(0, int64(Epoch)),
		Aborts:       n.abortsScript,
		Unsupported:  func(function string) { n.unsupported("the Lua function " + function) },
	}, c[3:3+keys], c[3+keys:]))
}

// guardsInScript reports a write whose refusal the script would catch.
func (n *Node) guardsInScript(args ...string) {
	if c, _ := describe(strings.ToUpper(args[0]), args); c.writes {
		n.deviates(redistap.CaughtWrite)
	}
}

// deviatesInScript leaves out the end of an error such as READONLY or OOM, which clients know by its code.
func (n *Node) deviatesInScript(what string) {
	if what != redistap.ErrorPlace || !n.script.wasRefused {
		n.deviates(what)
	}
}

// checkCompilation reports a reply that has the words of gopher-lua's parser.
func (n *Node) checkCompilation(reply Reply) Reply {
	if strings.HasPrefix(string(reply), compileError) {
		n.deviates(redistap.ErrorWording)
	}
	return reply
}

// scriptCall executes a command of the running script.
func (n *Node) scriptCall(from string, args []string) Reply {
	name := strings.ToUpper(args[0])
	args[0] = name
	c, basic := describe(name, args)
	switch {
	case name == "SELECT" && len(args) == 2 && n.serving != nil:
		return n.serving.selectDatabase(args[1])
	case name == "INFO" && n.serving != nil:
		return n.serving.info()
	case !basic && (isScripting(name) || slices.Contains([]string{"MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH"}, name)):
		return "-ERR This Redis command is not allowed from script\r\n"
	case n.serving != nil && n.serving.checkSlots(args) == crossSlot:
		return cmp.Or(n.refusal(c), "-ERR Script attempted to access keys that do not hash to the same slot\r\n")
	case c.writes && n.script.readOnly:
		return "-ERR Write commands are not allowed from read-only scripts.\r\n"
	}
	isElsewhere := func(key string) bool { return len(n.script.keys) == 0 || hashSlot(key) != hashSlot(n.script.keys[0]) }
	if n.serving != nil && n.serving.cluster && slices.ContainsFunc(Command(args).Keys(), isElsewhere) {
		n.deviates(redistap.UndeclaredKey)
	}
	n.script.wasRefused = n.script.wasRefused || n.refusal(c) != ""
	if basic && !hasArity(name, args) { // Redis has other words for that in a script.
		n.deviates(redistap.ErrorWording)
	}
	return n.do(from, name, args)
}
