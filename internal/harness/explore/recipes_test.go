package explore_test

import (
	"fmt"
	"strconv"
	"time"

	"locksim/internal/testing/guesttest"
)

type proc = *guesttest.Process

// These scripts are those of the Redis model, which runs them without Lua.
const (
	deleteIfOwner = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end`
	expireIfOwner = `if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) else return 0 end`
	key           = "lock:doc"
)

// recipe is a job under a lock. Its zero value is correct: it tries once, works
// for a second, writes, and releases.
type recipe struct {
	acquire  func(proc) bool
	work     func(proc)
	release  func(proc)
	after    func(proc)
	retries  int
	unmarked bool
	// fields are added to the markers.
	fields string
}

func setNX(p proc) bool { return p.Redis("SET", key, p.Name(), "NX", "PX", 10000) == "OK" }
func renew(p proc) bool { return p.Redis("EVAL", expireIfOwner, 1, key, p.Name(), 10000) == "1" }
func unlock(p proc)     { p.Redis("EVAL", deleteIfOwner, 1, key, p.Name()) }
func write(p proc)      { p.Sleep(time.Second); p.Post("doc") }
func nothing(proc)      {}

func orElse(f, usual func(proc)) func(proc) {
	if f == nil {
		return usual
	}
	return f
}

func (r recipe) run(p proc) {
	mark := func(text string) {
		if !r.unmarked {
			p.Log("lock: " + text + " " + r.fields)
		}
	}
	if r.acquire == nil {
		r.acquire = setNX
	}
	mark("acquire doc")
	for try := 0; !r.acquire(p); try++ {
		if try == r.retries {
			mark("acquired doc busy")
			return
		}
		p.Sleep(time.Second)
	}
	mark("acquired doc")
	orElse(r.work, write)(p)
	mark("release doc") // BUG no release
	orElse(r.release, unlock)(p)
	mark("released doc")
	orElse(r.after, nothing)(p)
}

// inSteps is work that outlasts the TTL, and renews before each write.
func inSteps(renew func(proc) bool) func(proc) {
	return func(p proc) {
		for range 4 {
			if p.Sleep(4 * time.Second); !renew(p) {
				return
			}
			p.Post("doc")
		}
	}
}

func daily(p proc) {
	if p.Log("lock: acquire job"); p.Redis("SET", fmt.Sprint("job:", int(p.Wall().Hours()/24)), 1, "NX", "EX", 86400) != "OK" {
		p.Log("lock: acquired job done already")
		return
	}
	p.Log("lock: acquired job")
	write(p)
}

// stamped is a lock with its expiry in its value.
func stamped(removeStale func(p proc, value string)) guesttest.Program {
	return func(p proc) {
		mine := ""
		recipe{
			acquire: func(p proc) bool {
				old := p.Redis("GET", key)
				if expiry, err := strconv.Atoi(old); err == nil && time.Duration(expiry) < p.Wall() {
					removeStale(p, old)
				}
				mine = fmt.Sprint(int(p.Wall() + 10*time.Second))
				return p.Redis("SETNX", key, mine) == "1"
			},
			release: func(p proc) { p.Redis("EVAL", deleteIfOwner, 1, key, mine) },
		}.run(p)
	}
}

// enter joins a hash that has room for so many holders.
func enter(capacity int) func(proc) bool {
	const script = `if redis.call("hlen", KEYS[1]) >= tonumber(ARGV[2]) then return 0 end
		redis.call("hset", KEYS[1], ARGV[1], 1) return redis.call("pexpire", KEYS[1], 10000)`
	return func(p proc) bool { return p.Redis("EVAL", script, 1, key, p.Name(), capacity) == "1" } // BUG one permit too many
}

func leave(p proc) { p.Redis("HDEL", key, p.Name()) }

func redlock(quorum int) recipe {
	servers := []string{"r1", "r2", "r3"}
	release := func(p proc) {
		for _, server := range servers {
			p.RedisAt(server, "EVAL", deleteIfOwner, 1, key, p.Name())
		}
	}
	return recipe{release: release, acquire: func(p proc) bool {
		votes := 0
		for _, server := range servers {
			if p.RedisAt(server, "SET", key, p.Name(), "NX", "PX", 10000) == "OK" { // BUG minority
				votes++
			}
		}
		if votes < quorum {
			release(p)
		}
		return votes >= quorum
	}}
}

// correct holds recipes without a bug.
var correct = map[string]recipe{
	"try once": {},
	"retry":    {retries: 20},
	"renew":    {work: inSteps(renew)},
	"no work":  {work: func(p proc) { p.Post("doc") }},
	"hash":     {acquire: enter(1), release: leave},
	"absolute expiry": {acquire: func(p proc) bool {
		return p.Redis("SET", key, p.Name(), "NX", "PXAT", p.Wall().Milliseconds()+10001) == "OK"
	}},
	"read back": {retries: 3, acquire: func(p proc) bool {
		return setNX(p) || p.Redis("GET", key) == p.Name()
	}},
	"repairs a missing TTL": {acquire: func(p proc) bool {
		if p.Redis("SETNX", key, p.Name()) == "1" {
			return renew(p)
		}
		p.Redis("EXPIRE", key, 10, "NX")
		return false
	}},
	"WATCH and MULTI": {release: func(p proc) {
		if p.Redis("WATCH", key) == "OK" && p.Redis("GET", key) == p.Name() && p.Redis("MULTI") == "OK" && p.Redis("DEL", key) == "QUEUED" {
			p.Redis("EXEC")
		}
	}},
	"helper keys": {
		acquire: func(p proc) bool { p.Redis("INCR", key+":tries"); return setNX(p) },
		after:   func(p proc) { p.Redis("SET", "last-run", p.Name()) },
	},
}

// planted holds recipes with one bug each, at the line that names it.
var planted = map[string]struct {
	rule string
	recipe
}{
	"plain DEL": {"releases-foreign-lock", recipe{release: func(p proc) {
		p.Redis("DEL", key) // BUG plain DEL
	}}},
	"DEL after no work": {"releases-foreign-lock", recipe{work: nothing, release: func(p proc) {
		p.Redis("UNLINK", key) // BUG DEL after no work
	}}},
	"GET then DEL": {"releases-foreign-lock", recipe{release: func(p proc) {
		if p.Redis("GET", key) == p.Name() {
			p.Redis("DEL", key) // BUG GET then DEL
		}
	}}},
	"DEL of a hash": {"releases-foreign-lock", recipe{acquire: enter(1), release: func(p proc) {
		p.Redis("DEL", key) // BUG DEL of a hash
	}}},
	"one token for all": {"releases-foreign-lock", recipe{
		acquire: func(p proc) bool { return p.Redis("SET", key, "locked", "NX", "PX", 10000) == "OK" },
		release: func(p proc) { p.Redis("EVAL", deleteIfOwner, 1, key, "locked") }, // BUG one token for all
	}},
	"cleanup after an error": {"releases-foreign-lock", recipe{acquire: func(p proc) bool {
		reply := p.Redis("SET", key, p.Name(), "NX", "PX", 10000)
		if reply == guesttest.Failed {
			p.Redis("DEL", key) // BUG cleanup after an error
		}
		return reply == "OK"
	}}},
	"plain PEXPIRE": {"renews-foreign-lock", recipe{work: inSteps(func(p proc) bool {
		return p.Redis("PEXPIRE", key, 10000) == "1" // BUG plain PEXPIRE
	})}},
	"renewal by SET XX": {"renews-foreign-lock", recipe{work: inSteps(func(p proc) bool {
		return p.Redis("SET", key, p.Name(), "XX", "PX", 10000) == "OK" // BUG renewal by SET XX
	})}},
	"fail open": {"works-without-lock", recipe{acquire: func(p proc) bool {
		return p.Redis("SET", key, p.Name(), "NX", "PX", 10000) != "nil" // BUG fail open
	}}},
	"retries run out": {"works-without-lock", recipe{acquire: func(p proc) bool {
		for range 30 {
			if reply := p.Redis("SET", key, p.Name(), "NX", "PX", 10000); reply != "nil" { // BUG retries run out
				return reply == "OK"
			}
			p.Sleep(time.Second)
		}
		return true
	}}},
	"write after release": {"works-without-lock", recipe{after: func(p proc) {
		p.Post("doc") // BUG write after release
	}}},
	"release before the work": {"works-without-lock", recipe{work: nothing, after: func(p proc) {
		p.Redis("SET", "report", p.Name()) // BUG release before the work
	}}},
	"SETNX then EXPIRE": {"never-expires", recipe{acquire: func(p proc) bool {
		return p.Redis("SETNX", key, p.Name()) == "1" && renew(p) // BUG SETNX then EXPIRE
	}}},
	"renewal drops the TTL": {"never-expires", recipe{work: inSteps(func(p proc) bool {
		return p.Redis("SET", key, p.Name(), "IFEQ", p.Name()) == "OK" // BUG renewal drops the TTL
	})}},
	"short TTL": {"overlap-without-fault", recipe{acquire: func(p proc) bool {
		return p.Redis("SET", key, p.Name(), "NX", "PX", 900) == "OK" // BUG short TTL
	}}},
	"GET then SET": {"overlap-without-fault", recipe{acquire: func(p proc) bool {
		return p.Redis("GET", key) == "nil" &&
			p.Redis("SET", key, p.Name(), "PX", 10000) == "OK" // BUG GET then SET
	}}},
	"refusal ignored": {"ignores-lost-lock", recipe{work: inSteps(func(p proc) bool {
		return p.Redis("EVAL", expireIfOwner, 1, key, p.Name(), 10000) != guesttest.Failed // BUG refusal ignored
	})}},
	"no release": {"release-not-sent", recipe{release: nothing}},
	"wrong token": {"release-not-sent", recipe{release: func(p proc) {
		p.Redis("EVAL", deleteIfOwner, 1, key, "another") // BUG wrong token
	}}},
	"leaked renewal": {"renews-after-release", recipe{after: func(p proc) {
		p.Sleep(3 * time.Second)
		p.Redis("EVAL", expireIfOwner, 1, key, p.Name(), 10000) // BUG leaked renewal
	}}},
	"one permit too many": {"overlap-without-fault", recipe{acquire: enter(3), release: leave, fields: "permits=2"}},
}

// increment is a read-modify-write of a hash in the lock's Redis.
func increment(p proc) {
	balance := p.Redis("HGET", "account", "balance")
	if p.Sleep(time.Second); balance != guesttest.Failed {
		p.Redis("HSET", "account", "balance", balance+"1")
	}
}
