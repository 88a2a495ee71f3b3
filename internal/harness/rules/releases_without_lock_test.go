package rules_test

import (
	"net/http"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var releasesWithoutLockCases = cases{
	bugs: map[string]example{
		"answers with an error": program{profile: "everyday", requests: booking, main: unlocksAlways(http.StatusInternalServerError)},
		"crashes": program{profile: "everyday", main: func(p proc) {
			if recipe.SetNX(p) {
				recipe.Increment(p)
			}
			crashUnless(p, p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) == "1") // BUG crashes
		}},
	},
	twins: map[string]example{
		"caught": program{profile: "everyday", requests: booking, main: unlocksAlways(http.StatusConflict)},
		"crashes on the refusal itself": program{profile: "everyday", main: func(p proc) {
			acquired := recipe.SetNX(p)
			if acquired {
				recipe.Increment(p)
			}
			recipe.Unlock(p)
			crashUnless(p, acquired)
		}},
	},
}

// unlocksAlways answers 409 if the lock is busy, and with some status if the release fails.
func unlocksAlways(ifReleaseFails int) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(string) int {
			status := http.StatusConflict
			if recipe.SetNX(p) {
				recipe.Increment(p)
				status = http.StatusOK
			}
			if p.Redis("EVAL", recipe.DeleteIfOwner, 1, recipe.Key, p.Name()) != "1" { // BUG answers with an error
				return ifReleaseFails
			}
			return status
		})
	}
}
