package explore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// A Redis that cannot save refuses writes and serves reads. A lock that is still there may have only a moment left.
func TestLookAtTheLockIsNoRenewal(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, trustsLook := range []bool{true, false} {
		o := testWith(t, experiment.Cuts, recipe.Job{Unmarked: true, Work: func(p proc) {
			for range 4 {
				reply := p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000)
				if reply != "1" && (reply != guesttest.Failed || !trustsLook || p.Redis("GET", recipe.Key) != p.Name()) {
					p.Exit(guest.Exit{Code: 1})
				}
				p.Sleep(3 * time.Second)
				p.Post("api.example.com", "")
			}
		}}.Run)
		require.Equal(t, trustsLook, o.fault(t, "error-outage").TwoHolders)
	}
}
