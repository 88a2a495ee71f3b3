package evidence

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPatterns(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]bool{
		"lock:job/42": true, "*": true, "lock:*": true, "*job*2": true, Family("lock:job/7"): true,
		"lock": false, "job*": false, "lock:job/7": false, "*42*2": false, Family("lock:job/7:fence"): false,
	} {
		require.Equal(t, want, Patterns{pattern}.Match("lock:job/42"), pattern)
	}
}
