package redis_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/resp"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
	model "locksim/models/redis"
	"locksim/sim"
	"locksim/trial"
)

func TestWhatNoOutcomeShowsIsListed(t *testing.T) {
	run := func(commands string) *evidence.Log {
		return wiretest.Simulate(t, trial.Spec{System: model.SetNX{}, Latency: sim.Every(time.Millisecond)}, "", func(p *guesttest.Process) {
			for command := range strings.SplitSeq(commands, "|") {
				p.Exchange("r1:6379", resp.Strings(strings.Fields(command)...))
			}
		})
	}
	const (
		one, two = "ZADD k 1767225500000 a|", "ZADD k 1767225600001 a 1767225600003 b|"
		entry    = "XADD k 1767225500000-0 n 1|XRANGE k - +|"
	)
	for _, c := range []struct{ want, commands, control string }{
		{"never gets its EXPIRE", "SET k 1 EX 9|SET k 2|EXPIRE k 9", "SET k 1 EX 9|SET k 2 EX 9|EXPIRE k 9"},
		{"never gets its EXPIRE", "INCR k|EXPIRE k 9", "MULTI|INCR k|EXPIRE k 9|EXEC|EXPIRE k 9"},
		{"expires between", "SET k 1 EX 9|EXISTS k|INCR k", "SET k 1|EXISTS k|INCR k"},
		{"expires between", "SET k 1 EX 9|GET k|SET k 2 KEEPTTL", "SET k 1 EX 9|GET k|SET k 2 XX KEEPTTL"},
		{"expires between", "SET k 1 EX 9|GET k|MULTI|INCR k|INCR n|EXEC", "SET k 1 EX 9|GET k|MULTI|INCR k|EXPIRE k 9 NX|EXEC"},
		{"expires between", "SET k 1 EX 9|GET k|MULTI|INCR k|INCR k|EXEC", "SET k 1 EX 9|WATCH k|GET k|MULTI|INCR k|INCR k|EXEC"},
		{"just after", "SET k 1 EX 9|EXISTS k|GET k", "SET k 1 EX 9|GET k|GET k|MULTI|EXISTS k|GET k|EXEC"},
		{"just after", "SET k 1 EX 9|TTL k|SETEX k 9 2", "SET k 1 EX 9|TTL k|SETEX k 60 2|TTL k|SET k 3 XX KEEPTTL"},
		{"lost update of the TTL", "SET k 1 EX 9|TTL k|EXPIRE k 69", "SET k 1 EX 9|GET k|EXPIRE k 69|TTL k|EXPIRE k 99 GT"},
		{"two TTLs", "SET k 1 EX 9|EXPIRE k 69|PERSIST k", "SET k 1 EX 9|EXPIRE k 69|PEXPIRE k 69000"},
		{"two TTLs", "SET k 1 EX 9|EXPIRE k 69|SET k 2", "SET k 1 EX 9|EXPIRE k 69 XX|SET k 2"},
		{"two TTLs", "SET k 1 EX 9|SET k 2 EX 900|EXPIRE k 69 XX", "SET k 1 EX 9|SET k 2 EX 900|EXPIRE k 999 GT"},
		{"lists keys", "MSET a 1 b 1|KEYS *", "MSET a 1 b 1|KEYS a"},
		{"table's keys", "EVAL cjson.encode{a=1,b=2} 0", "EVAL cjson.encode{1,2} 0"},
		{"table's keys", "EVAL pairs{a=1,b=2} 0", "EVAL pairs{a=1} 0"},
		{"different lengths", "EVAL return(ARGV[1]<ARGV[2]) 0 9 0", "EVAL return(tonumber(ARGV[1])<ARGV[2]+0) 0 9 0"},
		{"different lengths", "EVAL return('0'>=ARGV[1]) 0 9", "EVAL return{ARGV[1]=='9',ARGV[2]>='008'} 0 9 009"},
		{"different lengths", "EVAL return(ARGV[1]<'0') 0 4294967303", "EVAL table.sort(ARGV) 0 1767225600.5 1767225600001 20260101120000"},
		{"letters", "EVAL return(ARGV[1]<ARGV[2]) 0 t0Z t0a", "EVAL return(ARGV[1]<ARGV[2]) 0 0f3a 2026-01-01T00:00:00Z"},
		{"UUIDs", "EVAL return(ARGV[1]<'') 0 6955b907c7fae3b491dd26ee", "EVAL table.sort(ARGV) 0 6955b907c7fae3b491dd26ee"},
		{"different lengths", "EVAL table.sort(ARGV) 0 9 8", "EVAL table.sort(ARGV,function(a,b)return(a+0<b+0)end) 0 9 8"},
		{"a tie", two + "ZPOPMIN k", "ZADD k 1 a 2 b|ZPOPMIN k"},
		{"a tie", two + "BZPOPMIN k 1", "ZADD k 0 a 1767225600001 b|BZPOPMIN k 1"},
		{"a tie", two + "ZRANGEBYSCORE k 0 +inf", two + "ZCOUNT k 0 +inf"},
		{"cursor", entry + "XRANGE k 1767225500001 +", entry + "XRANGE k (1767225500000-0 +"},
		{"cursor", entry + "XRANGE k 1767225500001-0 +", entry + "XRANGE k 1767225400000 +"},
		{"cursor", entry + "XREAD STREAMS k 1767225500000", entry + "XREAD STREAMS k 1767225500000-0"},
		{"cursor", one + "ZRANGEBYSCORE k (1767225500000 +inf", one + "ZRANGEBYSCORE k 1767225500000 +inf"},
		{"cursor", one + "ZRANGE k 1767225500001 +inf BYSCORE", "ZADD k 7 a|ZRANGE k (7 +inf BYSCORE"},
		{"PUBLISH", "PUBLISH c 1", "SUBSCRIBE c"},
	} {
		wiretest.RequireListed(t, c.want, run(c.commands))
		wiretest.RequireListed(t, "", run(c.control))
	}
}

func TestClientThatFindsNoReplicaIsListed(t *testing.T) {
	for replicas, want := range []bool{true, false} {
		log := wiretest.Simulate(t, trial.Spec{System: model.SetNX{Replicas: replicas}}, "", func(p *guesttest.Process) {
			p.Exchange("r1:6379", resp.Strings("SENTINEL", "REPLICAS", "m"))
		})
		_, listed := wiretest.Omissions(log)["reads from a Redis replica"]
		require.Equal(t, want, listed)
	}
}

// On an idle Redis 8.8, 30 such waits take 3 s.
func TestManyShortWaitsOfAHolderAreAnAssumption(t *testing.T) {
	for waits, want := range map[int]string{30: `\(if the TTL allows[^.]*acquires`, 1: "affected by:[^.]*acquires"} {
		wiretest.RequireResult(t, "^PASS.*"+want, wiretest.Target(recipe.Job{Work: func(p *guesttest.Process) {
			for range waits {
				p.Redis("BLPOP", "cancel", "0.01")
			}
			recipe.Increment(p)
		}}.Run))
	}
}

func TestDataOnAServerThatForgetsIsListed(t *testing.T) {
	for persistence, want := range map[model.Persistence]string{model.None: "loses in a restart", model.Always: ""} {
		var system model.SetNX
		system.Persistence = persistence
		for _, lock := range []evidence.Patterns{nil, {"lock"}} {
			options := process.Options{Lock: lock, Unmarked: true}
			log := wiretest.SimulateWith(t, trial.Spec{System: system}, "at 1s restart r1 kill 1s", options, func(p *guesttest.Process) {
				p.Sleep(time.Minute)
				p.Redis("SET", "lock", "me", "NX", "PX", 9000)
				p.Redis("SADD", "paid", 7)
			})
			wiretest.RequireListed(t, want, log)
		}
	}
}

func TestFenceThatExpiresIsListed(t *testing.T) {
	const write = "|EVAL redis.call('mget',unpack(KEYS));redis.call('set','n',1) "
	for commands, want := range map[string]string{
		"SET fence 1 EX 30" + write + "1 fence":           "the expiry of data",
		"SET fence 1 EX 30" + write + "2 fence lock":      "",
		"SET fence 1" + write + "1 fence":                 "",
		"SET fence 1 EX 30|WATCH fence|GET fence":         "the expiry of data",
		"SET fence 1 EX 30|WATCH fence|UNWATCH|GET fence": "",
	} {
		options, servers := process.Options{Lock: evidence.Patterns{"lock"}, Unmarked: true}, trial.Spec{System: model.SetNX{}}
		wiretest.RequireListed(t, want, wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			for command := range strings.SplitSeq("SET lock me NX EX 3|"+commands, "|") {
				p.Exchange("r1:6379", resp.Strings(strings.Fields(command)...))
			}
		}))
	}
}

// Redis 8.8 answers one inside MULTI with 1 while its only replica is stopped.
func TestWaitThatCannotBlockIsUntested(t *testing.T) {
	for commands, want := range map[string]string{
		"MULTI|SET k 1|WAIT 1 100|EXEC": "a WAIT inside", "MULTI|SET k 1|EXEC|WAIT 1 100": "",
	} {
		wiretest.RequireUntested(t, want, sendAll(t, commands))
	}
}

// On Redis 8.8, a restart guard that rdb_last_load_keys_loaded had turned off let a second holder in.
func TestInfoIsListedUnlessOnlyALibraryAsksForIt(t *testing.T) {
	from := func(line int, library guest.Frames) guest.Caller {
		return guest.Caller{Stack: []guest.Site{{File: "job", Line: line}}, Library: library}
	}
	for _, c := range []struct {
		want            string
		handshake, info guest.Caller
	}{
		{"other fields of INFO", from(1, "connect:7\ninfo:3"), from(1, "send:9\ninfo:3")},
		{"other fields of INFO", from(1, "connected:5"), from(2, "info:3")},
		{"", from(1, "connected:5"), from(1, "info:3\nconnected:8")},
		{"other fields of INFO", guest.Caller{}, guest.Caller{}},
	} {
		wiretest.RequireListed(t, c.want, wiretest.Simulate(t, trial.Spec{System: model.SetNX{}}, "", func(p *guesttest.Process) {
			conn := p.Dial("r1:6379")
			require.NoError(t, conn.Write([]byte(resp.Strings("CLIENT", "SETNAME", "job")), c.handshake))
			p.Sleep(time.Second)
			require.NoError(t, conn.Write([]byte(resp.Strings("INFO")), c.info))
			p.Sleep(time.Second)
		}))
	}
}

func TestClientIDIsListed(t *testing.T) {
	wiretest.RequireListed(t, "CLIENT ID", sendAll(t, "CLIENT ID"))
	wiretest.RequireListed(t, "", sendAll(t, "CLIENT GETNAME"))
}

func sendAll(t *testing.T, commands string) *evidence.Log {
	return wiretest.Simulate(t, trial.Spec{System: model.SetNX{Replicas: 1}}, "", func(p *guesttest.Process) {
		for command := range strings.SplitSeq(commands, "|") {
			p.Exchange("r1:6379", resp.Strings(strings.Fields(command)...))
		}
	})
}

// Redis 8.8 answers such a WAIT with 1 while its only replica is stopped.
func TestWaitOnAnotherConnectionIsListed(t *testing.T) {
	for waiter, want := range []string{"", "a WAIT on another"} {
		wiretest.RequireListed(t, want, wiretest.Simulate(t, trial.Spec{System: model.SetNX{Replicas: 1}}, "", func(p *guesttest.Process) {
			pool := []io.Writer{wiretest.Dial(p, "r1:6379"), wiretest.Dial(p, "r1:6379")}
			send := func(conn int, args ...string) {
				_, err := io.WriteString(pool[conn], resp.Strings(args...))
				require.NoError(t, err)
				p.Sleep(time.Second)
			}
			send(0, "SET", "k", "1")
			send(waiter, "WAIT", "1", "100")
		}))
	}
}

// The server has no replica, so it satisfies only a WAIT for none.
func TestOnlyAWaitThatFallsShortIsUnconfirmed(t *testing.T) {
	for command, want := range map[string]bool{"WAIT 0 100": false, "WAIT 1 100": true} {
		_, log := converse(t, "SET k 1|"+command)
		require.Equal(t, want, log.Requests[len(log.Requests)-1].Unconfirmed, command)
	}
}

// By the reference of XREAD, $ is for the first call only: a later one misses the entries that were added in between.
func TestSecondReadFromTheEndOfAStreamIsListed(t *testing.T) {
	for next, want := range map[string]string{"$": "from $", "5-0": ""} {
		log := wiretest.SimulatePair(t, trial.Spec{System: model.SetNX{}}, func(p *guesttest.Process) {
			if p.Name() == "c2" {
				p.Sleep(time.Second)
				p.Redis("XADD", "k", "5-0", "n", 1)
				return
			}
			p.Redis("XREAD", "BLOCK", 100, "STREAMS", "other", "k", "0", "$") // It times out.
			p.Redis("XREAD", "BLOCK", 2000, "STREAMS", "other", "k", "0", "$")
			p.Redis("XREAD", "BLOCK", 100, "STREAMS", "other", "k", "$", next)
		})
		wiretest.RequireListed(t, want, log)
	}
}
