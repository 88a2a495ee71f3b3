package redislua

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"locksim/internal/simulator/redistap"
)

// cjson is Lua CJSON with its default settings. The keys of an object keep the order of their
// insertion, where Redis has that of a hash table.
type cjson struct {
	null   *lua.LUserData
	server Server
}

func cjsonLibrary(l *lua.LState, server Server) *lua.LTable {
	c := cjson{l.NewUserData(), server}
	library := l.SetFuncs(l.NewTable(), map[string]lua.LGFunction{
		"encode": func(l *lua.LState) int { return push(l, lua.LString(c.encode(l, onlyArgument(l), 0))) },
		"decode": func(l *lua.LState) int {
			l.Replace(1, c.server.asText(onlyArgument(l)))
			text := l.CheckString(1)
			if !json.Valid([]byte(text)) {
				l.RaiseError("Expected value but found invalid token")
			}
			return push(l, c.decode(l, json.NewDecoder(strings.NewReader(text))))
		},
	})
	library.RawSetString("null", c.null)
	return library
}

func (c cjson) decode(l *lua.LState, input *json.Decoder) lua.LValue {
	token, err := input.Token()
	if err != nil {
		l.RaiseError("%v", err)
	}
	switch token := token.(type) {
	case string:
		return lua.LString(token)
	case float64:
		return lua.LNumber(token)
	case bool:
		return lua.LBool(token)
	case json.Delim:
		if token == ']' || token == '}' {
			return lua.LNil
		}
		table := l.NewTable()
		for item := c.decode(l, input); item != lua.LNil; item = c.decode(l, input) {
			if token == '[' {
				table.Append(item)
			} else {
				table.RawSet(item, c.decode(l, input))
			}
		}
		return table
	}
	return c.null
}

func (c cjson) encode(l *lua.LState, value lua.LValue, depth int) string {
	switch value := value.(type) {
	case lua.LString:
		c.server.checkWording(value)
		return quote(string(value))
	case lua.LBool:
		return value.String()
	case lua.LNumber:
		if math.IsNaN(float64(value)) || math.IsInf(float64(value), 0) {
			l.RaiseError("Cannot serialise number: must not be NaN or Inf")
		}
		return c.server.asText(value).String()
	case *lua.LTable:
		if depth == maxDepth {
			l.RaiseError("Cannot serialise, excessive nesting (%d)", depth+1)
		}
		return c.encodeTable(l, value, depth+1)
	}
	if value != lua.LNil && value != c.null {
		l.RaiseError("Cannot serialise %s: type not supported", value.Type())
	}
	return "null"
}

func (c cjson) encodeTable(l *lua.LState, table *lua.LTable, depth int) string {
	var items []string
	if length := arrayLength(l, table); length > 0 {
		for i := range length {
			if table.RawGetInt(i+1) == lua.LNil {
				c.server.Deviates(redistap.SparseArray)
			}
			items = append(items, c.encode(l, table.RawGetInt(i+1), depth))
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	for key, item := table.Next(lua.LNil); key != lua.LNil; key, item = table.Next(key) {
		name, ok := c.server.asText(key).(lua.LString)
		if !ok {
			l.RaiseError("Cannot serialise %s: table key must be a number or string", key.Type())
		}
		items = append(items, quote(string(name))+":"+c.encode(l, item, depth))
	}
	if len(items) > 1 {
		c.server.Deviates(redistap.TableOrder)
	}
	return "{" + strings.Join(items, ",") + "}"
}

// arrayLength returns the greatest key if all are positive integers, and otherwise 0.
func arrayLength(l *lua.LState, table *lua.LTable) int {
	greatest, count := 0.0, 0.0
	for key, _ := table.Next(lua.LNil); key != lua.LNil; key, _ = table.Next(key) {
		n, ok := key.(lua.LNumber)
		if !ok || n < 1 || float64(n) != math.Floor(float64(n)) {
			return 0
		}
		greatest, count = max(greatest, float64(n)), count+1
	}
	if greatest > 10 && greatest > 2*count {
		l.RaiseError("Cannot serialise table: excessively sparse array")
	}
	return int(greatest)
}

func quote(text string) string {
	const escaped, escapes = "\"\\/\b\f\n\r\t", `"\/bfnrt`
	quoted := []byte{'"'}
	for _, b := range []byte(text) {
		if i := strings.IndexByte(escaped, b); i >= 0 {
			quoted = append(quoted, '\\', escapes[i])
		} else if b < ' ' || b == 0x7f {
			quoted = fmt.Appendf(quoted, `\u%04x`, b)
		} else {
			quoted = append(quoted, b)
		}
	}
	return string(append(quoted, '"'))
}
