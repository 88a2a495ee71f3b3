package redislua

import (
	_ "embed"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"locksim/internal/simulator/redistap"
)

var (
	//go:embed bit.lua
	bitSource string
	//go:embed cmsgpack.lua
	cmsgpackSource string
)

// libraries holds those that are written in Lua. A script loads one by mentioning it.
var libraries = sync.OnceValue(func() map[string]*lua.FunctionProto {
	compiled := map[string]*lua.FunctionProto{}
	for name, source := range map[string]string{"bit": bitSource, "cmsgpack": cmsgpackSource} {
		code, err := compile(source+"return "+name, name)
		if err != nil {
			panic(err) // The sources are embedded.
		}
		compiled[name] = code
	}
	return compiled
})

// outsideSandbox lists what gopher-lua offers and Redis does not.
var outsideSandbox = []string{"dofile", "loadfile", "module", "require", "print", "getfenv", "setfenv", "newproxy", "_printregs"}

func newState(server Server) *lua.LState {
	l := lua.NewState(lua.Options{SkipOpenLibs: true, MinimizeStackMemory: true, RegistrySize: 256, RegistryMaxSize: 1 << 20})
	for _, open := range []lua.LGFunction{lua.OpenBase, lua.OpenTable, lua.OpenString, lua.OpenMath, lua.OpenCoroutine} {
		l.Push(l.NewFunction(open))
		l.Call(0, 0)
	}
	globals := l.G.Global
	for _, name := range outsideSandbox {
		globals.RawSetString(name, lua.LNil)
	}
	correctStrings(l, server)
	correctNumbers(l, server)
	hideAddresses(l, server)
	reportTextOrder(l, server)
	seedRandom(l, server)
	observeErrors(l, server)
	limitUnpack(l, server)
	correctArguments(l)
	observeTables(l, server)
	l.SetFuncs(l.GetGlobal("table").(*lua.LTable), map[string]lua.LGFunction{
		"foreach": missing(server, "table.foreach"), "foreachi": missing(server, "table.foreachi"),
	})
	globals.RawSetString("redis", redisLibrary(l, server))
	l.SetMetatable(globals, l.SetFuncs(l.NewTable(), map[string]lua.LGFunction{
		"__index": func(l *lua.LState) int { return loadGlobal(l, server) },
		"__newindex": func(l *lua.LState) int {
			server.raise(l, "Attempt to modify a readonly table")
			return 0
		},
	}))
	return l
}

func push(l *lua.LState, value lua.LValue) int {
	l.Push(value)
	return 1
}

// loadGlobal handles the use of a global variable that is not defined yet.
func loadGlobal(l *lua.LState, server Server) int {
	name := l.Get(2).String()
	switch code := libraries()[name]; {
	case code != nil:
		l.Push(l.NewFunctionFromProto(code))
		l.Call(0, 1)
	case name == "cjson":
		l.Push(cjsonLibrary(l, server))
	case name == "server":
		server.Deviates(redistap.ValkeyName)
		l.Push(l.GetGlobal("redis"))
	case name == "os" && !server.Version.Before(redistap.Version{7, 4}):
		l.Push(l.SetFuncs(l.NewTable(), map[string]lua.LGFunction{"clock": missing(server, "os.clock")}))
	case name == "struct":
		l.Push(l.SetFuncs(l.NewTable(), map[string]lua.LGFunction{
			"pack": missing(server, "struct.pack"), "unpack": missing(server, "struct.unpack"), "size": missing(server, "struct.size"),
		}))
	default:
		server.raise(l, "Script attempted to access nonexistent global variable '"+name+"'")
	}
	l.G.Global.RawSetString(name, l.Get(-1))
	return 1
}

func missing(server Server, function string) lua.LGFunction {
	return func(l *lua.LState) int {
		server.Unsupported(function)
		l.RaiseError("%s is not simulated", function)
		return 0
	}
}

// wrap replaces a function of a table by one that is given the original.
func wrap(l *lua.LState, table *lua.LTable, name string, wrapper func(l *lua.LState, original lua.LGFunction) int) {
	original := table.RawGetString(name).(*lua.LFunction)
	replacement := l.NewFunction(func(l *lua.LState) int { return wrapper(l, original.GFunction) })
	replacement.Upvalues = original.Upvalues
	table.RawSetString(name, replacement)
}

// maxStack bounds the arguments and the results of a call together.
const maxStack = 8000

// limitUnpack gives unpack the limit of Lua 5.1, which some clients measure by doubling a table until it fails.
func limitUnpack(l *lua.LState, server Server) {
	wrap(l, l.G.Global, "unpack", func(l *lua.LState, unpack lua.LGFunction) int {
		if first, last := l.OptInt(2, 1), l.OptInt(3, l.CheckTable(1).Len()); last-first+1+l.GetTop() > maxStack {
			server.raise(l, "too many results to unpack")
		}
		return unpack(l)
	})
}

// seedRandom makes math.random repeatable, with the Park-Miller generator.
func seedRandom(l *lua.LState, server Server) {
	const modulus = math.MaxInt32
	state := int64(20260101)
	repeats := server.Version.Before(redistap.Version{7, 0}) // Those releases reseed it for each script.
	l.SetFuncs(l.GetGlobal("math").(*lua.LTable), map[string]lua.LGFunction{
		"randomseed": func(l *lua.LState) int {
			repeats = true
			state = (int64(l.CheckNumber(1))%(modulus-1)+modulus-1)%(modulus-1) + 1
			return 0
		},
		"random": func(l *lua.LState) int {
			if !repeats {
				server.Deviates(redistap.ScriptRandom)
			}
			state = state * 16807 % modulus
			fraction := float64(state) / modulus
			if l.GetTop() == 0 {
				return push(l, lua.LNumber(fraction))
			}
			if l.GetTop() > 2 {
				l.RaiseError("wrong number of arguments")
			}
			low, high := int32(1), checkInt32(l, l.GetTop())
			if l.GetTop() > 1 {
				low = checkInt32(l, 1)
			}
			if low > high {
				l.RaiseError("bad argument #%d to 'random' (interval is empty)", l.GetTop())
			}
			return push(l, lua.LNumber(float64(low)+math.Floor(fraction*float64(high-low+1)))) // The size overflows as it does in Redis.
		},
	})
}

// checkInt32 returns an argument as C on x86-64 has it in an int: its low 32 bits, or 0 if it does not fit into 64.
func checkInt32(l *lua.LState, position int) int32 {
	if number := float64(l.CheckNumber(position)); math.Abs(number) < 1<<63 {
		return int32(int64(number))
	}
	return 0
}

func redisLibrary(l *lua.LState, server Server) *lua.LTable {
	ignore := func(*lua.LState) int { return 0 }
	library := l.SetFuncs(l.NewTable(), map[string]lua.LGFunction{
		"pcall": func(l *lua.LState) int {
			return server.catching(l, func(l *lua.LState) int { return push(l, call(l, server)) })
		},
		"call": func(l *lua.LState) int {
			result := call(l, server)
			if _, failed := errorText(result); failed {
				l.Error(result, 0)
			}
			return push(l, result)
		},
		"error_reply": func(l *lua.LState) int {
			text := strings.TrimPrefix(l.CheckString(1), "-")
			if !strings.Contains(text, " ") {
				text = "ERR " + text
			}
			return push(l, field(l, "err", text))
		},
		"status_reply": func(l *lua.LState) int { return push(l, field(l, "ok", l.CheckString(1))) },
		"sha1hex": func(l *lua.LState) int {
			return push(l, lua.LString(digest(lua.LVAsString(server.asText(onlyArgument(l))))))
		},
		"replicate_commands": func(l *lua.LState) int { return push(l, lua.LTrue) },
		"log":                ignore,
		"set_repl":           ignore,
		"setresp":            missing(server, "redis.setresp"),
		"acl_check_cmd":      missing(server, "redis.acl_check_cmd"),
	})
	for level, name := range []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"} {
		library.RawSetString(name, lua.LNumber(level))
	}
	for mask, name := range []string{"REPL_NONE", "REPL_AOF", "REPL_REPLICA", "REPL_ALL"} {
		library.RawSetString(name, lua.LNumber(mask))
	}
	if v := server.Version; !v.Before(redistap.Version{7, 0}) {
		library.RawSetString("REDIS_VERSION", lua.LString(v.Full()))
		library.RawSetString("REDIS_VERSION_NUM", lua.LNumber(v[0]<<16|v[1]<<8|v[2]))
	}
	return library
}

// call executes the command on the stack.
func call(l *lua.LState, server Server) lua.LValue {
	args := make([]string, l.GetTop())
	for i := range args {
		switch arg := l.Get(i + 1).(type) {
		case lua.LString:
			server.checkWording(arg)
			args[i] = string(arg)
		case lua.LNumber:
			args[i] = server.formatArgument(arg)
		default:
			return field(l, "err", "ERR Lua redis lib command arguments must be strings or integers")
		}
	}
	if len(args) == 0 {
		return field(l, "err", "ERR Please specify at least one argument for this redis lib call")
	}
	if *server.catchers > 0 {
		server.Guards(args...)
	}
	value, _ := fromReply(l, server.Call(args...))
	server.checkError(value)
	return value
}

func (s Server) checkError(value lua.LValue) {
	if _, isError := errorText(value); isError && s.Version.Before(redistap.Version{7, 0}) {
		s.Deviates(redistap.OldScriptError)
	}
}

// formatArgument turns a number into a word of a command. Unlike elsewhere, it loses no digit.
func (s Server) formatArgument(n lua.LNumber) string {
	if s.ShortNumbers {
		return FormatShortest(float64(n))
	}
	return FormatFloat(float64(n), 17)
}

// FormatShortest prints a number as Redis does from 7.2 on.
func FormatShortest(x float64) string {
	if x == math.Trunc(x) && math.Abs(x) <= 1<<62 {
		return strconv.FormatInt(int64(x), 10)
	}
	mantissa, power, _ := strings.Cut(strconv.FormatFloat(x, 'e', -1, 64), "e")
	exponent, err := strconv.Atoi(power)
	if err != nil { // It is not finite.
		return FormatFloat(x, -1)
	}
	_, fraction, _ := strings.Cut(mantissa, ".")
	if decimals := len(fraction) - exponent; -8 < decimals && decimals < 7 || -4 < exponent && exponent < 4 {
		return strconv.FormatFloat(x, 'f', -1, 64)
	}
	return fmt.Sprintf("%se%+d", mantissa, exponent)
}

// FormatFloat is the format %g of C with a number of significant digits.
func FormatFloat(x float64, digits int) string {
	switch {
	case math.IsInf(x, 1):
		return "inf"
	case math.IsInf(x, -1):
		return "-inf"
	case math.IsNaN(x):
		return "nan"
	}
	return strconv.FormatFloat(x, 'g', digits, 64)
}
