package rules_test

import (
	"net/http"

	"locksim/internal/harness/guest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var booking = []string{guesttest.Request("POST /seat")}

var acceptsTwiceCases = cases{
	bugs: map[string]example{
		"checked before the lock": program{profile: "everyday", requests: booking, main: sellsSeat(false)},
		"key of the dates":        program{profile: "everyday", requests: booking, main: booksRoom},
	},
	twins: map[string]example{
		"answered by the write": program{profile: "everyday", requests: booking, main: sellsSeat(true)},
		"several requests": program{profile: "everyday", main: closesCart,
			requests: []string{guesttest.Request("POST /add"), guesttest.Request("POST /close")}},
		"answered before the work": program{profile: "everyday", requests: booking, main: sellsSeatLater},
	},
}

func sellsSeat(heedsResult bool) guesttest.Program {
	return func(p proc) {
		p.Serve(":80", func(string) int {
			if p.Redis("EXISTS", "sold") != "0" || !recipe.SetNX(p) { // BUG checked before the lock
				return http.StatusConflict
			}
			status := http.StatusCreated
			if p.Redis("SETNX", "sold", p.Name()) != "1" && heedsResult {
				status = http.StatusConflict
			}
			recipe.Unlock(p)
			return status
		})
	}
}

// Each copy asks for other dates, which overlap.
func booksRoom(p proc) {
	key := "lock:room:" + map[bool]string{true: "10-12", false: "11-13"}[p.Name() == "c1"]
	p.Serve(":80", func(string) int {
		if p.Redis("SET", key, p.Name(), "NX", "PX", 10000) != "OK" { // BUG key of the dates
			return http.StatusConflict
		}
		status := http.StatusConflict
		if p.Redis("LLEN", "bookings") == "0" {
			status = http.StatusCreated
			p.Redis("RPUSH", "bookings", key)
		}
		p.Redis("EVAL", recipe.DeleteIfOwner, 1, key, p.Name())
		return status
	})
}

// In series the second caller finds the cart closed. Together, both may add to it first.
func closesCart(p proc) {
	p.Serve(":80", func(request string) int {
		if request == "POST /close" {
			p.Redis("SETNX", "closed", 1)
		} else if p.Redis("EXISTS", "closed") != "0" {
			return http.StatusConflict
		}
		return http.StatusOK
	})
}

// It accepts an order unless the seat is known to be sold, and settles it after the response.
func sellsSeatLater(p proc) {
	listener := p.Listen(":80")
	for !listener.Readable() {
		p.Wait(listener.Readable, -1)
	}
	status := map[bool]string{true: "202", false: "409"}[p.Redis("EXISTS", "sold") == "0"]
	if listener.Accept().Write([]byte("HTTP/1.1 "+status+"\r\nContent-Length: 0\r\n\r\n"), guest.Caller{}) == nil {
		p.Redis("SETNX", "sold", p.Name())
	}
}
