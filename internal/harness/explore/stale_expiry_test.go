package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/internal/experiment"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

func TestExpiryThatIsComputedBeforeTheWaitIsOverAfterIt(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	// The arguments of each script are the time, the expiry and the client.
	const unlock = "if redis.call('get', KEYS[1]) == ARGV[2] then return redis.call('del', KEYS[1]) end"
	for name, c := range map[string]struct{ acquire, release string }{
		"in the value": {"if (redis.call('get', KEYS[1]) or 0) + 0 < ARGV[1] + 0 then return redis.call('set', KEYS[1], ARGV[2]) end", unlock},
		"absolute":     {"return redis.call('set', KEYS[1], ARGV[2], 'NX', 'PXAT', ARGV[2])", unlock},
		"in a score": {`redis.call('zremrangebyscore', KEYS[1], 0, ARGV[1])
			if redis.call('zcard', KEYS[1]) < 2 then redis.call('zadd', KEYS[1], ARGV[2], ARGV[3]) return 'OK' end`,
			"return redis.call('zrem', KEYS[1], ARGV[3])"},
	} {
		waiting := func(recomputes bool) outcome {
			return testWith(t, experiment.Everyday, func(p proc) {
				var expiry time.Duration
				call := func(script string) string {
					return p.Redis("EVAL", script, 1, "k", p.Wall().Milliseconds(), expiry.Milliseconds(), p.Name())
				}
				for attempt := range 20 {
					if recomputes || attempt == 0 {
						expiry = p.Wall() + 10*time.Second
					}
					if call(c.acquire) == "OK" {
						sendMail(p)
						call(c.release)
						return
					}
					p.Sleep(1300 * time.Millisecond)
				}
			})
		}
		assert.Equal(t, testreport.Pass, waiting(true).Status, name)
		assert.Regexp(t, `(?s)^FAIL.*compute the expiry again for each attempt`, waiting(false).text, name)
	}
}
