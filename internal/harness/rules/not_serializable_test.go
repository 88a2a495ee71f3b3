package rules_test

import (
	"net/http"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var (
	raiseAndRead = []string{guesttest.Request("POST /raise"), guesttest.Request("GET /price")}
	deposit      = []string{guesttest.Request("POST /deposit")}
)

var notSerializableCases = cases{
	bugs: map[string]example{
		"busy is answered like done":       program{profile: "everyday", requests: deposit, main: answersBusyWith(http.StatusOK)},
		"copy of a value that has changed": program{profile: "everyday", requests: raiseAndRead, raced: true, main: copiesPrice(false)},
	},
	twins: map[string]example{
		"busy has an answer of its own": program{profile: "everyday", requests: deposit, main: answersBusyWith(http.StatusAccepted)},
		"copy under the lock":           program{profile: "everyday", requests: raiseAndRead, raced: true, main: copiesPrice(true)},
	},
}

func answersBusyWith(status int) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(string) int {
			if p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG busy is answered like done
				return status
			}
			recipe.Increment(p)
			recipe.Unlock(p)
			return http.StatusOK
		})
	}
}

// copiesPrice keeps a copy of the price for readers, which a raise evicts.
func copiesPrice(sameLock bool) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(request string) int {
			key := recipe.Key
			if request == "GET /price" && !sameLock {
				key = "lock:copies"
			}
			if p.Redis("SET", key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG copy of a value that has changed
				return http.StatusConflict
			}
			if request == "GET /price" {
				p.Redis("SET", "copy", p.Redis("GET", "price"))
			} else if p.Redis("INCR", "price") != guesttest.Failed {
				p.Redis("DEL", "copy")
			}
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name())
			return http.StatusOK
		})
	}
}
