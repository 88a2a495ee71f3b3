package explore_test

import (
	"fmt"
	"testing"

	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func TestTokenThatIsOnlyATimeIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	const release = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) end return 0`
	requireAssumed(t, "contention", "the same token", func(p proc, flawed bool) {
		token := fmt.Sprint(p.Wall().Milliseconds())
		if !flawed {
			token += "-" + p.Name()
		}
		if p.Redis("SET", "lock", token, "NX", "PX", 10000) == "OK" {
			recipe.Increment(p)
			p.Redis("EVAL", release, 1, "lock", token)
		}
	})
}
