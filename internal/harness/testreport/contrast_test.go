package testreport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLongOutcomeKeepsTheFieldsThatDiffer(t *testing.T) {
	for want, all := range map[string][]string{
		`c1 -> 201 {bill: {no: 1, …}, …}`: {
			`c1 -> 201 {bill: {id: *, no: 1}, ok: true}`, `c2 -> 201 {bill: {id: *, no: 2}, ok: true}`, `c2 -> 409 {ok: false}`},
		`u/1 = {sum: 2, last: "b"}`: {`u/1 = {last: "b", sum: 2}`, `u/1 = {last: "a", sum: 4}`, `u/1 = {last: "b", sum: 4}`},
		`t gets {z: [1, 2], …}`:     {`t gets {a: "x\", y: }", z: [1, 2]}`, `t gets {a: "x\", y: }"}`},
		`t gets {a: 1, b: 2}`:       {`t gets {a: 1, b: 2}`, `t gets {a: 1, b: 2}`, `u gets {a: 1, b: 3}`},
		`k = {a: 1, b: 2} and more`: {`k = {a: 1, b: 2} and more`, `k = {a: 2, b: 2} and more`},
		`k = 5`:                     {`k = 5`, `k = 6`},
	} {
		require.Equal(t, want, contrasted(all[0], all))
	}
}
