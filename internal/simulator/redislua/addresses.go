package redislua

import (
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"locksim/internal/simulator/redistap"
)

// hideAddresses makes tostring number tables and functions, since their real addresses would differ between runs.
func hideAddresses(l *lua.LState, server Server) {
	var numbers map[lua.LValue]int
	wrap(l, l.G.Global, "tostring", func(l *lua.LState, original lua.LGFunction) int {
		value := l.CheckAny(1)
		if kind := value.Type(); kind != lua.LTTable && kind != lua.LTFunction || l.GetMetaField(value, "__tostring") != lua.LNil {
			return original(l)
		}
		server.Deviates(redistap.Address)
		if numbers == nil {
			numbers = map[lua.LValue]int{}
		}
		if numbers[value] == 0 {
			numbers[value] = len(numbers) + 1
		}
		return push(l, lua.LString(fmt.Sprintf("%s: 0x%012x", value.Type(), numbers[value])))
	})
}
