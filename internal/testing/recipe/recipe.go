// Package recipe has the parts of a correct program that takes a lock on Redis.
// A test replaces one part to plant a bug.
package recipe

import (
	"time"

	"locksim/internal/testing/guesttest"
)

// Key is the key of the lock.
const Key = "lock:doc"

// These scripts are those of the Redis model, which runs them without Lua.
const (
	DeleteIfOwner = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end`
	ExpireIfOwner = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end`
)

type proc = *guesttest.Process

// Job is work under a lock. Its zero value is correct: it tries [SetNX] once,
// does a [Write], and calls [Unlock].
type Job struct {
	Acquire func(proc) bool
	Work    func(proc)
	Release func(proc)
	// After runs when the release has finished.
	After func(proc)
	// Retries is how often a refused acquire is repeated, a second apart, or -1 for ever.
	Retries int
	// Unmarked means that the job logs no markers.
	Unmarked bool
	// Fields are added to the markers.
	Fields string
}

// Run is the job as a [guesttest.Program].
func (j Job) Run(p proc) {
	mark := func(text string) {
		if !j.Unmarked {
			p.Log("lock: " + text + " " + j.Fields)
		}
	}
	if j.Acquire == nil {
		j.Acquire = SetNX
	}
	mark("acquire doc")
	for try := 0; !j.Acquire(p); try++ {
		if try == j.Retries {
			mark("acquired doc busy")
			return
		}
		p.Sleep(time.Second)
	}
	mark("acquired doc")
	orElse(j.Work, Write)(p)
	mark("release doc")
	orElse(j.Release, Unlock)(p)
	mark("released doc")
	orElse(j.After, Nothing)(p)
}

func orElse(f, usual func(proc)) func(proc) {
	if f == nil {
		return usual
	}
	return f
}

// SetNX acquires the lock for 10 s.
func SetNX(p proc) bool { return p.Redis("SET", Key, p.Name(), "NX", "PX", 10000) == "OK" }

// Renew renews the lock for 10 s, if the process still has it.
func Renew(p proc) bool { return p.Redis("EVAL", ExpireIfOwner, 1, Key, p.Name(), 10000) == "1" }

// Unlock releases the lock, if the process still has it.
func Unlock(p proc) { p.Redis("EVAL", DeleteIfOwner, 1, Key, p.Name()) }

// Enter returns an acquire that joins a hash with room for so many holders.
func Enter(capacity int) func(proc) bool {
	const script = `if redis.call("hlen", KEYS[1]) >= tonumber(ARGV[2]) then return 0 end
		redis.call("hset", KEYS[1], ARGV[1], 1) return redis.call("pexpire", KEYS[1], 10000)`
	return func(p proc) bool { return p.Redis("EVAL", script, 1, Key, p.Name(), capacity) == "1" }
}

// Leave is the release for [Enter].
func Leave(p proc) { p.Redis("HDEL", Key, p.Name()) }

// Nothing leaves out a part of a job.
func Nothing(proc) {}

// Write works for a second, and then writes to the resource "doc".
func Write(p proc) {
	p.Sleep(time.Second)
	p.Post("doc")
}

// Increment is a read-modify-write of a hash in the lock's Redis.
func Increment(p proc) {
	balance := p.Redis("HGET", "account", "balance")
	if p.Sleep(time.Second); balance != guesttest.Failed {
		p.Redis("HSET", "account", "balance", balance+"1")
	}
}

// InSteps returns work that outlasts the TTL, and renews before each write.
func InSteps(renew func(proc) bool) func(proc) {
	return func(p proc) {
		for range 4 {
			if p.Sleep(4 * time.Second); !renew(p) {
				return
			}
			p.Post("doc")
		}
	}
}
