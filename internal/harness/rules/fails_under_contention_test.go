package rules_test

import (
	"net/http"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var failsUnderContentionCases = cases{
	bugs: map[string]example{
		"busy lock is a server error": program{profile: "everyday", requests: deposit, main: failsIfBusy(http.StatusInternalServerError)},
	},
	twins: map[string]example{
		"busy lock is a conflict": program{profile: "everyday", requests: deposit, main: failsIfBusy(http.StatusConflict)},
	},
}

func failsIfBusy(status int) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(string) int {
			if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG busy lock is a server error
				return status
			}
			p.Redis("INCR", "balance")
			recipe.Unlock(p)
			return http.StatusOK
		})
	}
}
