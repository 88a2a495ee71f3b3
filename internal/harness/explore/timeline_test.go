package explore_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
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

func TestStrandedLockShowsTheReadBeforeTheEarlyReturn(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testWith(t, experiment.Everyday, func(p proc) {
		p.Serve(":80", func(string) int {
			if p.Redis("SET", "lock", p.Name(), "NX", "EX", 30) != "OK" ||
				p.Redis("GET", "paid") != "nil" {
				return http.StatusConflict
			}
			p.Redis("SET", "paid", 1)
			p.Redis("DEL", "lock")
			return http.StatusOK
		})
	}, requesting("POST /pay"))
	require.Equal(t, "stranded-lock", o.Findings[0].Rule)
	steps := o.Findings[0].Timeline
	require.Equal(t, "GET paid -> 1", steps[len(steps)-1].Text)
	require.Contains(t, o.text, "its last read")
}

func TestTimelineTellsRepeatsFromOtherWrites(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for second, want := range map[[2]string]string{
		{"wallet:1", "1"}: "(2 times)", {"wallet:2", "1"}: "(and 1 more like it)", {"wallet:1", "2"}: "(and 1 more like it)",
	} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			total := numberIn(p.Redis("GET", "total"))
			for _, write := range [][2]string{{"wallet:1", "1"}, second} {
				p.Redis("SET", write[0], write[1])
			}
			p.Redis("SET", "total", total+1)
		})
		require.Contains(t, strings.Join(strings.Fields(o.text), " "), want)
	}
}
