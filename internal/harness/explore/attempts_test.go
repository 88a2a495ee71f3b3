package explore_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// Each request sends one command before its try-lock, and the holder another for the same key. That makes the key protected.
func TestRefusedAttemptMayLeaveOnlyWhatNoHolderChanges(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct {
		before, locked []any
		isBug          bool
	}{
		"a count of attempts":     {[]any{"INCRBY", "x", 2}, []any{"GET", "x"}, false},
		"created if missing":      {[]any{"HSETNX", "x", "plan", "free"}, []any{"HGET", "x", "plan"}, false},
		"a pending entry":         {[]any{"RPUSH", "x", "pending"}, []any{"RPUSH", "x", "done"}, false},
		"stock that is not given": {[]any{"HINCRBY", "x", "stock", -1}, []any{"HINCRBY", "x", "stock", -10}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := targetOf(func(p proc) {
				p.Serve(":80", func(request string) int {
					if request != "POST /pay" {
						return http.StatusNotFound
					}
					if p.Redis(c.before...) == guesttest.Failed || p.Redis("SET", "lock", p.Name(), "NX", "PX", 10000) != "OK" {
						return http.StatusConflict
					}
					defer p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", p.Name())
					p.Redis(c.locked...)
					p.Sleep(time.Second)
					p.Redis("RPUSH", "ledger", "paid")
					return http.StatusOK
				})
			})
			requesting("POST /pay")(&target)
			report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday})
			require.NoError(t, err)
			o := outcomeOf(t, report)
			require.Equal(t, c.isBug, len(o.rules(rules.Error)) > 0, o.text)
		})
	}
}
