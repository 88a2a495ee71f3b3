package redislua

import lua "github.com/yuin/gopher-lua"

// correctCase makes string.lower and string.upper change only ASCII letters, as those of C do in Redis's locale.
func correctCase(l *lua.LState) {
	text := l.GetGlobal("string").(*lua.LTable)
	for name, ends := range map[string][2]byte{"lower": {'A', 'a'}, "upper": {'a', 'A'}} {
		from, to := ends[0], ends[1]
		text.RawSetString(name, l.NewFunction(func(l *lua.LState) int {
			letters := []byte(l.CheckString(1))
			for i, letter := range letters {
				if from <= letter && letter <= from+'z'-'a' {
					letters[i] = letter - from + to
				}
			}
			return push(l, lua.LString(letters))
		}))
	}
}
