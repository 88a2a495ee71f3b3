package rules_test

import (
	"time"

	"locksim/internal/harness/guest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var noRecoveryCases = cases{
	bugs: map[string]example{
		"never campaigns again": blaming{"ExpireIfOwner", program{profile: "everyday", main: leader(func(p proc) {
			for {
				p.Sleep(time.Minute)
			}
		})}},
		"renews the key of its former life": blaming{"ExpireIfOwner", program{profile: "everyday", main: namedLeader(false)}},
		"busy flag stays up":                program{profile: "everyday", main: guardedHandler(false), requests: onePost},
	},
	twins: map[string]example{
		"campaigns again":                   program{profile: "everyday", main: leader(recipe.Nothing)},
		"backs off for five minutes":        program{profile: "everyday", main: leader(func(p proc) { p.Sleep(5 * time.Minute) })},
		"backs off for half an hour":        program{profile: "everyday", main: leader(func(p proc) { p.Sleep(30 * time.Minute) })},
		"exits when it cannot lead":         program{profile: "everyday", main: leader(func(p proc) { p.Exit(guest.Exit{Code: 1}) })},
		"adopts the key of its former life": program{profile: "everyday", main: namedLeader(true)},
		"busy flag comes down":              program{profile: "everyday", main: guardedHandler(true), requests: onePost},
		"work that is tried only once": program{profile: "everyday", job: recipe.Job{Unmarked: true, Work: func(p proc) {
			if p.Redis("GET", "state") != "sending" && p.Redis("SET", "state", "sending") == "OK" {
				recipe.Write(p)
				p.Redis("SET", "state", "idle")
			}
		}}},
	},
}

var onePost = []string{guesttest.Request("POST /")}

// leader returns a program that leads for as long as it can renew its lease, and takes some steps before it campaigns again.
func leader(afterLoss func(proc)) guesttest.Program {
	return func(p proc) {
		for {
			for !recipe.SetNX(p) {
				p.Sleep(3 * time.Second)
			}
			for recipe.Renew(p) {
				p.Redis("SET", "report", p.Name())
				p.Sleep(3 * time.Second)
			}
			afterLoss(p)
		}
	}
}

// namedLeader returns a leader whose key has its host name.
func namedLeader(adopts bool) guesttest.Program {
	return func(p proc) {
		for leads := false; ; p.Sleep(3 * time.Second) {
			reply := p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000)
			if reply == "nil" {
				reply = p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000)
			}
			if reply == guesttest.Failed {
				p.Exit(guest.Exit{Code: 1})
			}
			leads = reply == "OK" || reply == "1" && (leads || adopts)
			if leads {
				p.Redis("SET", "report", p.Name())
			}
		}
	}
}

// guardedHandler returns a service that keeps its own requests apart with a flag, before it asks for the lock.
func guardedHandler(resets bool) guesttest.Program {
	return func(p proc) {
		busy := false
		p.Serve(":80", func(string) int {
			if busy {
				return 409
			}
			busy = true
			reply := p.Redis("SET", recipe.Key, p.Name(), "NX", "PX", 10000) // BUG busy flag stays up
			if reply == guesttest.Failed && !resets {
				return 500
			}
			busy = false
			if reply != "OK" {
				return 409
			}
			recipe.Write(p)
			recipe.Unlock(p)
			return 200
		})
	}
}
