package rules_test

import (
	"time"

	"locksim/internal/harness/guest"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
)

var ignoresLostLockCases = cases{
	bugs: map[string]example{
		"refusal ignored": program{job: recipe.Job{Work: recipe.InSteps(func(p proc) bool {
			return p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000) != guesttest.Failed // BUG refusal ignored
		})}},
		"renewal that acquires": blaming{`"EVAL", renewOrAcquire`, program{job: renewsOrAcquires(false)}},
		"reaction to a refusal": program{main: writesAfterRenewal(true)},
	},
	twins: map[string]example{
		"refusal heeded":  program{job: recipe.Job{Work: recipe.InSteps(recipe.Renew)}},
		"data read again": program{job: renewsOrAcquires(true)},
		"a look that cannot tell": program{job: recipe.Job{Work: func(p proc) {
			if p.Sleep(time.Second); p.Redis("EXISTS", recipe.Key) == "1" {
				p.Post("doc")
			}
		}}},
		"callback already under way": program{main: writesAfterRenewal(false)},
	},
}

// renewsOrAcquires returns a read-modify-write with a renewal in its middle that also takes a free lock.
func renewsOrAcquires(readsAgain bool) recipe.Job {
	const renewOrAcquire = `local owner = redis.call("get", KEYS[1])
		if owner and owner ~= ARGV[1] then return 0 end
		redis.call("set", KEYS[1], ARGV[1], "PX", 10000) return 1`
	return recipe.Job{Work: func(p proc) {
		balance := p.Redis("GET", "balance")
		if p.Sleep(time.Second); p.Redis("EVAL", renewOrAcquire, 1, recipe.Key, p.Name()) != "1" {
			return
		}
		if readsAgain {
			balance = p.Redis("GET", "balance")
		}
		if balance != guesttest.Failed {
			p.Redis("SET", "balance", balance+"1")
		}
		p.Sleep(time.Second) // The lock is not free again right after the write.
	}}
}

// writesAfterRenewal returns a program on an event loop. Its write comes either
// from the callback of the renewal, or from another that gets the grace period.
func writesAfterRenewal(reaction bool) guesttest.Program {
	return func(p proc) {
		p.Host = eventLoop{p.Host, reaction}
		recipe.Job{Work: func(p proc) {
			p.Sleep(time.Second)
			p.Redis("EVAL", recipe.ExpireIfOwner, 1, recipe.Key, p.Name(), 10000) // BUG reaction to a refusal
			p.Post("doc")
		}}.Run(p)
	}
}

// eventLoop is the host of a runtime that has no thread ids.
type eventLoop struct {
	guest.Host
	reaction bool
}

func (h eventLoop) Print(data []byte, from guest.Caller) {
	h.Host.Print(data, guest.Caller{Stack: from.Stack})
}

func (h eventLoop) Dial(address string) guest.Socket {
	return eventLoopConn{h.Host.Dial(address), h.reaction}
}

type eventLoopConn struct {
	guest.Socket
	reaction bool
}

func (c eventLoopConn) Write(data []byte, from guest.Caller) error {
	return c.Socket.Write(data, guest.Caller{Stack: from.Stack, Reaction: c.reaction})
}
