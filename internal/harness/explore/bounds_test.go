package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/recipe"
)

func TestClaimNamesTheBoundOfItsFault(t *testing.T) {
	t.Parallel()
	withTTL := func(seconds int) string {
		return test(t, recipe.Job{Acquire: func(p proc) bool { return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", seconds) == "OK" }}.Run).text
	}
	short, long := withTTL(10), withTTL(3600)
	require.Contains(t, long, "server hangs beyond the TTL (if it ends within 3 minutes)")
	require.Contains(t, long, "partitioned from the server (if it ends within 3 minutes)")
	require.NotContains(t, short, "within 3 minutes")
	require.Contains(t, short, "out of memory (if no lock is evicted; see --eviction)")
}
