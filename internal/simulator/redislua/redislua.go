// Package redislua runs Lua scripts as Redis 7.0 does. It corrects gopher-lua where that
// differs from Lua 5.1, above all in converting between numbers and text, and adds the
// libraries of Redis. Commands and results are in the Redis protocol (RESP 2).
package redislua

import (
	"crypto/sha1"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"

	"locksim/internal/simulator/redistap"
)

// Script is a compiled script. It is immutable.
type Script struct {
	// Digest is the name under which EVALSHA finds it.
	Digest string
	// Flags holds those of its "#!lua" line, and is nil without that line.
	Flags []string
	code  *lua.FunctionProto
}

// Server is what a script can reach.
type Server struct {
	// Call executes a command and returns its reply.
	Call func(args ...string) string
	// Guards is told of each command whose error would not end the script.
	Guards func(args ...string)
	// Version is what scripts read in redis.REDIS_VERSION, from Redis 7.0 on.
	Version redistap.Version
	// ShortNumbers passes numbers to commands in their shortest exact form, as from Redis 7.2 on.
	ShortNumbers bool
	// Unsupported is told of a function of Redis that is not simulated.
	Unsupported func(function string)
	// Deviates is told of each of [redistap.Result.Deviations].
	Deviates func(what string)
	// Aborts is called when an error ends the script.
	Aborts func()
	// IsExact is [redistap.Scripts.AreExact].
	IsExact bool
	// Epoch is when the run has begun.
	Epoch time.Time

	wording wording
	// catchers counts the calls under way that catch errors.
	catchers *int
}

// corrects reports whether a difference from Redis is to be corrected. Otherwise it is a deviation.
func (s Server) corrects(what string) bool {
	if !s.IsExact {
		s.Deviates(what)
	}
	return s.IsExact
}

// chunkName is what errors call a script.
const chunkName = "user_script"

func digest(text string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(text))) }

// Compile parses a script.
func Compile(text string) (*Script, error) {
	script := &Script{Digest: digest(text)}
	if strings.HasPrefix(text, "#!") {
		header, _, _ := strings.Cut(text, "\n")
		_, flags, _ := strings.Cut(header, "flags=")
		script.Flags, text = strings.Split(strings.TrimSpace(flags), ","), "--"+text
	}
	var err error
	script.code, err = compile(text, chunkName)
	return script, err
}

func compile(text, name string) (*lua.FunctionProto, error) {
	chunk, err := parse.Parse(strings.NewReader(text), name)
	if err != nil {
		return nil, err
	}
	rewriteOperators(reflect.ValueOf(chunk))
	return lua.Compile(chunk, name)
}

// Has reports whether the script declares a flag, such as "no-writes".
func (s *Script) Has(flag string) bool { return slices.Contains(s.Flags, flag) }

// Run runs the script in a new interpreter, and returns its reply.
func (s *Script) Run(server Server, keys, args []string) string {
	server.wording, server.catchers = wording{}, new(int)
	l := newState(server)
	defer l.Close()
	l.G.Global.RawSetString("KEYS", list(l, keys))
	l.G.Global.RawSetString("ARGV", list(l, args))
	l.Push(l.NewFunctionFromProto(s.code))
	err := l.PCall(0, 1, nil)
	if err == nil {
		return server.toReply(l.Get(-1), 0)
	}
	return s.abort(server, err)
}

func list(l *lua.LState, texts []string) *lua.LTable {
	table := l.CreateTable(len(texts), 0)
	for _, text := range texts {
		table.Append(lua.LString(text))
	}
	return table
}
