package redislua

import (
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// correctStrings replaces the functions of the string library in which gopher-lua differs from Lua 5.1.
func correctStrings(l *lua.LState, server Server) {
	library := l.SetFuncs(l.GetGlobal("string").(*lua.LTable), map[string]lua.LGFunction{
		"lower": changeCase('A', 'a'), "upper": changeCase('a', 'A'), "byte": bytesOf, "char": fromBytes,
		"find": server.find, "match": server.match, "gmatch": server.gmatch, "gsub": server.gsub,
	})
	library.RawSetString("gfind", library.RawGetString("gmatch"))
}

// changeCase changes only ASCII letters, as C does in Redis's locale.
func changeCase(from, to byte) lua.LGFunction {
	return func(l *lua.LState) int {
		letters := []byte(l.CheckString(1))
		for i, letter := range letters {
			if from <= letter && letter <= from+'z'-'a' {
				letters[i] = letter - from + to
			}
		}
		return push(l, lua.LString(letters))
	}
}

// positionIn returns one that counts from 1. A negative one counts from the end.
func positionIn(text string, position int) int {
	if position < 0 {
		return max(0, len(text)+1+position)
	}
	return position
}

func bytesOf(l *lua.LState) (results int) {
	text := l.CheckString(1)
	first := positionIn(text, l.OptInt(2, 1))
	last := min(positionIn(text, l.OptInt(3, first)), len(text))
	for i := max(first, 1); i <= last; i++ {
		results += push(l, lua.LNumber(text[i-1]))
	}
	return results
}

func fromBytes(l *lua.LState) int {
	text := make([]byte, l.GetTop())
	for i := range text {
		code := l.CheckInt(i + 1)
		if text[i] = byte(code); int(text[i]) != code {
			l.ArgError(i+1, "invalid value")
		}
	}
	return push(l, lua.LString(text))
}

// textArgument returns one that may also be a number.
func (s Server) textArgument(l *lua.LState, index int) string {
	l.Replace(index, s.asText(l.CheckAny(index)))
	return l.CheckString(index)
}

// newSearch takes the text and the pattern from the first two arguments. A pattern ends at a zero byte.
func (s Server) newSearch(l *lua.LState, mayBeAnchored bool) *search {
	x := &search{text: l.CheckString(1), fail: func(message string) { s.raise(l, message) }}
	x.pattern, _, _ = strings.Cut(s.textArgument(l, 2), "\x00")
	if mayBeAnchored {
		x.pattern, x.anchored = strings.CutPrefix(x.pattern, "^")
	}
	return x
}

// startOf returns the offset at which find and match begin.
func startOf(l *lua.LState, text string) int {
	return min(max(positionIn(text, l.OptInt(3, 1))-1, 0), len(text))
}

func (s Server) find(l *lua.LState) int {
	x := s.newSearch(l, true)
	from := startOf(l, x.text)
	if l.ToBool(4) || !x.anchored && !strings.ContainsAny(x.pattern, "^$*+?.([%-") {
		plain := l.CheckString(2)
		if i := strings.Index(x.text[from:], plain); i >= 0 {
			return push(l, lua.LNumber(from+i+1)) + push(l, lua.LNumber(from+i+len(plain)))
		}
	} else if start, end, found := x.find(from); found {
		return push(l, lua.LNumber(start+1)) + push(l, lua.LNumber(end)) + x.pushCaptures(l)
	}
	return push(l, lua.LNil)
}

func (s Server) match(l *lua.LState) int {
	x := s.newSearch(l, true)
	if start, end, found := x.find(startOf(l, x.text)); found {
		return x.pushMatch(l, start, end)
	}
	return push(l, lua.LNil)
}

func (s Server) gmatch(l *lua.LState) int {
	x, from := s.newSearch(l, false), 0
	return push(l, l.NewFunction(func(l *lua.LState) int {
		x.fail = func(message string) { s.raise(l, message) } // Another coroutine may call it.
		start, end, found := x.find(from)
		if !found {
			return 0
		}
		from = max(end, start+1)
		return x.pushMatch(l, start, end)
	}))
}

func (s Server) gsub(l *lua.LState) int {
	x := s.newSearch(l, true)
	l.CheckTypes(3, lua.LTString, lua.LTNumber, lua.LTTable, lua.LTFunction)
	limit := l.OptInt(4, len(x.text)+1)
	if x.anchored {
		limit = min(limit, 1)
	}
	var result strings.Builder
	count, copied := 0, 0
	for from := 0; count < limit; count++ {
		start, end, found := x.find(from)
		if !found {
			break
		}
		result.WriteString(x.text[copied:start] + s.replacement(l, x, start, end))
		copied, from = end, max(end, start+1)
	}
	return push(l, lua.LString(result.String()+x.text[copied:])) + push(l, lua.LNumber(count))
}

// replacement returns what the third argument of gsub makes of a match.
func (s Server) replacement(l *lua.LState, x *search, start, end int) string {
	var value lua.LValue
	switch by := l.Get(3).(type) {
	case *lua.LTable:
		value = l.GetTable(by, x.value(0, start, end))
	case *lua.LFunction:
		l.Push(by)
		l.Call(x.pushMatch(l, start, end), 1)
		value = l.Get(-1)
		l.Pop(1)
	default:
		return x.expand(s.textArgument(l, 3), start, end)
	}
	if !lua.LVAsBool(value) {
		return x.text[start:end]
	}
	text, isText := s.asText(value).(lua.LString)
	if !isText {
		s.raise(l, "invalid replacement value (a "+value.Type().String()+")")
	}
	return string(text)
}

// expand fills a match into the %0 to %9 of a template.
func (s *search) expand(template string, start, end int) string {
	var result strings.Builder
	for {
		before, rest, hasEscape := strings.Cut(template, "%")
		result.WriteString(before)
		switch {
		case !hasEscape:
			return result.String()
		case rest == "": // C reads the byte that ends the string.
			return result.String() + "\x00"
		case rest[0] == '0':
			result.WriteString(s.text[start:end])
		case isDigit(rest[0]):
			result.WriteString(s.value(int(rest[0]-'1'), start, end).String())
		default:
			result.WriteByte(rest[0])
		}
		template = rest[1:]
	}
}

// value returns that of a capture. The whole match stands in for the first if there is none.
func (s *search) value(index, start, end int) lua.LValue {
	if index == 0 && len(s.captures) == 0 {
		return lua.LString(s.text[start:end])
	}
	if index >= len(s.captures) {
		s.fail("invalid capture index")
	}
	c := s.captures[index]
	if c.isOpen {
		s.fail("unfinished capture")
	}
	if c.isPosition {
		return lua.LNumber(c.from + 1)
	}
	return lua.LString(s.text[c.from:c.to])
}

func (s *search) pushCaptures(l *lua.LState) int {
	for i := range s.captures {
		l.Push(s.value(i, 0, 0))
	}
	return len(s.captures)
}

func (s *search) pushMatch(l *lua.LState, start, end int) int {
	if len(s.captures) == 0 {
		return push(l, lua.LString(s.text[start:end]))
	}
	return s.pushCaptures(l)
}

// quoted has the escapes of %q.
var quoted = strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\n", "\\\n", "\r", `\r`, "\x00", `\000`)

// formatBytes applies a %s, whose width and precision count bytes. A long text without a precision is passed on whole.
func formatBytes(directive, text string) string {
	const long = 100
	if len(text) >= long && !strings.Contains(directive, ".") {
		return text
	}
	text, _, _ = strings.Cut(text, "\x00")
	flags := strings.TrimLeft(directive, "%-+ #0")
	if strings.Contains(directive, "-") {
		flags = "-" + flags
	}
	outline := fmt.Sprintf("%"+flags, strings.Repeat("x", len(text)))
	kept := strings.Count(outline, "x")
	return strings.Replace(outline, strings.Repeat("x", kept), text[:kept], 1)
}
