package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVariables(t *testing.T) {
	for sql, want := range map[string][]Variable{
		"SET NAMES utf8, @@SESSION.a = concat(@@a, 'b'), @own = 1, GLOBAL c = 'OFF'": {{Name: "names"}, {Name: "a"}, {"c", "off", true, false}},

		"SET SESSION TRANSACTION READ ONLY, ISOLATION LEVEL SERIALIZABLE": {{Name: "transaction"}},
		"UPDATE /*+ SET_VAR(a = 1) */ t SET n = 1; /*!40101 SET @@b=0 */": {{Name: "a"}, {Name: "b", Value: "0"}},
		"CREATE PROCEDURE p() BEGIN DECLARE n int; SET n = 1; END":        nil,
		"SET ,; ) SET": nil,
	} {
		require.Equal(t, want, Variables(sql), sql)
	}
}

func TestSeveralVariablesInOneStatement(t *testing.T) {
	require.Equal(t, []Variable{
		{Name: "a"}, {Name: "b"}, {Name: "c", Global: true}, {Name: "d", Value: "1"}, {Name: "e", Value: "2", Global: true},
	}, Variables("SELECT /*+ SET_VAR(a=1) SET_VAR(b=1) */ 1; SET GLOBAL c = 1+0, @@d = 1, e := 2"))
}
