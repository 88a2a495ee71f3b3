package redis

import (
	"crypto/sha1"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"locksim/internal/base/resp"
)

// The Lua libraries of Redis that miniredis lacks. A script that mentions one
// gets its source prepended.
var (
	//go:embed lua/bit.lua
	bitLibrary string
	//go:embed lua/cmsgpack.lua
	cmsgpackLibrary string
	//go:embed lua/random.lua
	randomLibrary string

	luaComment = regexp.MustCompile(`--.*`)
	// missingLua matches what the simulated Redis does not offer to a script.
	missingLua = regexp.MustCompile(`\b(struct\.(?:un)?pack|redis\.setresp|dofile|loadfile)\s*\(`)
)

// luaScript is a user's script, ready for miniredis.
type luaScript struct {
	source string
	// missing names a function that it calls and that is not simulated.
	missing string
}

var luaLibraries = sync.OnceValue(func() [][2]string {
	// On one line, a library does not shift the line numbers in error messages.
	oneLine := func(source string) string {
		return strings.Join(strings.Fields(luaComment.ReplaceAllString(source, "")), " ") + " "
	}
	return [][2]string{{"bit.", oneLine(bitLibrary)}, {"cmsgpack", oneLine(cmsgpackLibrary)}, {"math.random", oneLine(randomLibrary)}}
})

func prepareScript(text string) luaScript {
	script := luaScript{source: text}
	if strings.HasPrefix(text, "#!") { // The line with the script's flags.
		script.source = "--" + text
	}
	for _, library := range luaLibraries() {
		if strings.Contains(text, library[0]) {
			script.source = library[1] + script.source
		}
	}
	if call := missingLua.FindStringSubmatch(text); call != nil {
		script.missing = call[1]
	}
	return script
}

func isScripting(name string) bool {
	switch name {
	case "EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "SCRIPT":
		return true
	}
	return false
}

// cacheScript stores a script for EVALSHA, and returns its digest.
func (e *engine) cacheScript(text string) string {
	digest := fmt.Sprintf("%x", sha1.Sum([]byte(text)))
	if _, cached := e.scripts[digest]; !cached {
		e.scripts[digest] = prepareScript(text)
	}
	return digest
}

// scriptCommand serves SCRIPT. miniredis checks the arguments and the syntax.
func (e *engine) scriptCommand(c Command) Reply {
	loads := len(c) == 3 && strings.EqualFold(c[1], "LOAD")
	checked := c
	if loads {
		checked = Command{c[0], c[1], prepareScript(c[2]).source}
	}
	switch reply := e.run(checked...); {
	case reply[0] == '-':
		return reply
	case loads:
		return Reply(resp.Bulk(e.cacheScript(c[2])))
	case strings.EqualFold(c[1], "FLUSH"):
		clear(e.scripts)
		return reply
	}
	exist := slices.Repeat([]string{string(zero)}, len(c)-2)
	for i, digest := range c[2:] {
		if _, cached := e.scripts[strings.ToLower(digest)]; cached {
			exist[i] = string(one)
		}
	}
	return Reply(resp.Array(exist...))
}

// evalLua serves the scripting commands. An error that one of the script's
// commands raises is the reply.
func (n *Node) evalLua(from string, c Command) Reply {
	name := strings.ToUpper(c[0])
	if name == "SCRIPT" {
		return n.engine.scriptCommand(c)
	} else if len(c) < 3 {
		return wrongArity(name)
	}
	digest := strings.ToLower(c[1])
	if !strings.Contains(name, "SHA") {
		digest = n.engine.cacheScript(c[1])
	}
	script, cached := n.engine.scripts[digest]
	if !cached {
		return "-NOSCRIPT No matching script. Please use EVAL.\r\n"
	} else if script.missing != "" {
		n.unsupported("the Lua function " + script.missing)
		return Reply("-ERR " + script.missing + " is not simulated\r\n")
	}
	var failed Reply
	eval := append(Command{strings.Replace(name, "SHA", "", 1), script.source}, c[2:]...)
	reply := n.engine.lua(eval, func(args ...string) Reply {
		reply := n.do(from, args[0], args)
		if reply[0] == '-' {
			failed = reply
		}
		return reply
	})
	if reply[0] == '-' && failed != "" && strings.Contains(string(reply), strings.TrimSpace(string(failed[1:]))) {
		return failed // miniredis reports it as an error in the script.
	}
	return reply
}
