package explore_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/thorough"
)

func TestServiceThatFailsOnWhatADeadCopyHasLeft(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	inTwoSteps := func(options ...any) func(proc) {
		return func(p proc) {
			p.Redis(append([]any{"SET", "body", "paid"}, options...)...) // the first half
			p.Redis("SET", "status", "done")
		}
	}
	storing := func(store func(proc)) outcome {
		return testRoute(t, "POST /pay", func(p proc) int {
			if p.Redis("GET", "body") == "nil" {
				p.Redis("GET", "price")
				store(p)
			} else if p.Redis("GET", "status") == "nil" {
				return http.StatusInternalServerError
			}
			return http.StatusOK
		}, seededWith("SET", "price", 5))
	}
	storing(inTwoSteps()).requireBug(t, "no-recovery", "the first half")
	require.Contains(t, storing(inTwoSteps("EX", 3600)).rules(rules.Warning), "no-recovery")
	for _, control := range []func(proc){inTwoSteps("EX", 60), func(p proc) { p.Redis("MSET", "body", "paid", "status", "done") }} {
		o := storing(control)
		require.NotEqual(t, testreport.Fail, o.Status)
		require.NotContains(t, o.text, "no-recovery")
	}
}
