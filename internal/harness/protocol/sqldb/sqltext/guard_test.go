package sqltext

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGuardSeeksOneValue(t *testing.T) {
	for condition, want := range map[string]bool{
		"k = 1": true, "(t.k = 1 AND at > now())": true, "(at > now() OR n = 1) AND 1 = k": true,
		"n = 1": false, "k != 1": false, "k >= 1": false, "k = 1 OR n = 1": false, "(k = 1 OR n = 1)": false,
	} {
		guard := Split("INSERT INTO t (k) SELECT 1 WHERE NOT EXISTS (SELECT k FROM t WHERE " + condition + ")").InsertGuard("t")
		require.NotNil(t, guard)
		require.Equal(t, want, guard.Seeks("k"), condition)
	}
	require.Nil(t, Split("INSERT INTO copies SELECT k FROM t").InsertGuard("t"))
	require.Nil(t, Split("INSERT INTO t SELECT k FROM copies").InsertGuard("t"))
}
