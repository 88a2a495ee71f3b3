package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVariables(t *testing.T) {
	for sql, want := range map[string][]Variable{
		"SET NAMES utf8, @@SESSION.a = concat(@@a, 'b'), @own = 1, GLOBAL c = 'OFF'": {{"names", "utf8", false}, {"a", ")", false}, {"c", "off", true}},

		"SET SESSION TRANSACTION READ ONLY, ISOLATION LEVEL SERIALIZABLE": {{"transaction", "only", false}},
		"UPDATE /*+ SET_VAR(a = 1) */ t SET n = 1; /*!40101 SET @@b=0 */": {{Name: "a"}, {"b", "0", false}},
		"CREATE PROCEDURE p() BEGIN DECLARE n int; SET n = 1; END":        nil,
		"SET ,; ) SET": nil,
	} {
		require.Equal(t, want, Variables(sql), sql)
	}
}
