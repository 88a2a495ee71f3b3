package evidence

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/testing/thorough"
)

func TestFamilyReplacesEachVariablePart(t *testing.T) {
	keys := rapid.StringMatching(`([0-9a-f]{0,18}|[A-Z2-7]{24,27}|[0-9a-f]{8}-[0-9a-f-]{27}|[:/xé-]){0,6}`)
	thorough.Check(t, func(t *rapid.T) {
		key := keys.Draw(t, "key")
		require.Equal(t, variablePart.ReplaceAllLiteralString(key, "#"), Family(key))
	})
}

func TestPatterns(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]bool{
		"lock:job/42": true, "*": true, "lock:*": true, "*job*2": true, Family("lock:job/7"): true,
		"lock": false, "job*": false, "lock:job/7": false, "*42*2": false, Family("lock:job/7:fence"): false,
	} {
		require.Equal(t, want, Patterns{pattern}.Match("lock:job/42"), pattern)
	}
}
