package redislua

import (
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// numericArguments holds, by library and function, the first and the last argument that may be a number as text.
// Scripts rely on that, since all of ARGV is text.
var numericArguments = map[string]map[string][2]int{
	"_G":     {"unpack": {2, 3}, "tonumber": {2, 2}},
	"string": {"sub": {2, 3}, "byte": {2, 3}, "rep": {2, 2}, "find": {3, 3}, "match": {3, 3}, "gsub": {4, 4}, "char": {1, maxStack}},
	"table":  {"remove": {2, 2}, "concat": {3, 4}},
	"math": {
		"max": {1, maxStack}, "min": {1, maxStack}, "abs": {1, 1}, "floor": {1, 1}, "ceil": {1, 1}, "modf": {1, 1}, "fmod": {1, 2},
		"pow": {1, 2}, "sqrt": {1, 1}, "exp": {1, 1}, "log": {1, 1},
	},
}

// correctArguments makes the standard functions read their arguments as those of Lua 5.1 do.
func correctArguments(l *lua.LState) {
	library := func(name string) *lua.LTable { return l.GetGlobal(name).(*lua.LTable) }
	wrap(l, library("table"), "remove", func(l *lua.LState, remove lua.LGFunction) int {
		length := l.CheckTable(1).Len()
		if position := l.OptInt(2, length); position < 1 || position > length {
			return 0
		}
		return remove(l)
	})
	for name, functions := range numericArguments {
		for function, span := range functions {
			wrap(l, library(name), function, func(l *lua.LState, original lua.LGFunction) int {
				for i := span[0]; i <= min(span[1], l.GetTop()); i++ {
					l.Replace(i, coerced(l, i))
				}
				return original(l)
			})
		}
	}
	library("math").RawSetString("mod", library("math").RawGetString("fmod"))
}

// onlyArgument is for a function that refuses a second one, such as the count that follows the result of gsub.
func onlyArgument(l *lua.LState) lua.LValue {
	if l.GetTop() != 1 {
		l.ArgError(1, "expected 1 argument")
	}
	return l.Get(1)
}

// coerced returns an argument, as a number if it is text.
func coerced(l *lua.LState, index int) lua.LValue {
	if l.Get(index).Type() == lua.LTString {
		return checkNumber(l, index)
	}
	return l.Get(index)
}

// inBase reads text as strtoul does, or returns nil.
func inBase(text string, base int) lua.LValue {
	digits, isNegative := strings.CutPrefix(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "+"), "-")
	if base == 16 {
		digits = strings.TrimPrefix(digits, "0x")
	}
	n, err := strconv.ParseUint(digits, base, 64)
	switch {
	case err != nil && n == 0: // One that is too large becomes the largest.
		return lua.LNil
	case err == nil && isNegative:
		return lua.LNumber(-n)
	}
	return lua.LNumber(n)
}
