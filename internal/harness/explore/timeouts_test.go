package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

// underLongLease does some work with a timeout, and a lease that no timeout outlasts.
func underLongLease(timeout time.Duration, work func(proc)) guesttest.Program {
	return recipe.Job{Work: work, Acquire: func(p proc) bool {
		p.Timeout = timeout
		return p.Redis("SET", recipe.Key, p.Name(), "NX", "EX", 120) == "OK"
	}}.Run
}

func TestWriteThatTimesOutMayLandAfterTheRelease(t *testing.T) {
	t.Parallel()
	put := func(p proc) {
		p.Exchange("api:80", "PUT /n HTTP/1.1\r\nHost: api\r\nContent-Length: 2\r\n\r\n"+p.Name()[:2])
	}
	hasty, patient := test(t, underLongLease(5*time.Second, put)).text, test(t, underLongLease(time.Hour, put)).text
	for _, row := range []string{"External HTTP call times out no overwritten", "Client partitioned from the server no overwritten"} {
		require.Contains(t, hasty, row)
		require.NotContains(t, patient, row)
	}
}

func TestRetryRepeatsAnEffectUnderEachFaultThatHoldsUpItsReply(t *testing.T) {
	t.Parallel()
	charge := func(headers ...string) string {
		return testWith(t, "anything", underLongLease(5*time.Second, func(p proc) {
			if p.Redis("GET", "paid") == "nil" && p.Redis("SET", "paid", 1) == "OK" {
				for try := 0; try < 2 && p.Post("api", headers...) == guesttest.Failed; try++ {
					p.Sleep(time.Second)
				}
			}
		}), func(t *runner.Target) { t.Once = []string{"http://api/"} }).text
	}
	plain, keyed := charge(), charge("Idempotency-Key: 7\r\n")
	for _, claim := range []string{
		`Reply delayed by 6 s no \w+ repeated`, `Client partitioned from the server no \w+ repeated`,
		`no reply is lost\) by: [^.]*connection reset`, "Server clock jumps yes at risk at risk",
	} {
		require.Regexp(t, claim, plain)
		require.NotRegexp(t, claim, keyed)
	}
}
