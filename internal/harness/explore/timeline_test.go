package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
)

func TestTimelineShowsTheStepBeforeAPauseAndTheRepliesOfATransaction(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := test(t, func(p proc) {
		if sendAll(p, "SET k @ NX EX 10") == "OK" && sendAll(p, "GET k; MULTI; INCR n; PTTL n; EXEC; GET k") == p.Name() {
			p.Redis("DEL", "k")
		}
	})
	require.Regexp(t, `PTTL n} -> \[1, -1\] \S+ c1 GET k -> c1 \S+ c1 FAULT pause`, o.text)
}
