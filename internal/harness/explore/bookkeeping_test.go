package explore_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

// sendAll sends some commands that semicolons separate, with the client's name for ME. It returns the last reply.
func sendAll(p proc, commands string) (reply string) {
	for command := range strings.SplitSeq(strings.ReplaceAll(commands, "ME", p.Name()), ";") {
		var args []any
		for word := range strings.FieldsSeq(command) {
			args = append(args, word)
		}
		reply = p.Redis(args...)
	}
	return reply
}

// addUnsafely loses an update unless a lock protects it.
func addUnsafely(p proc) {
	if n, err := strconv.Atoi(p.Redis("GET", "n")); err == nil {
		p.Sleep(20 * time.Millisecond)
		p.Redis("SET", "n", n+1)
	}
}

func TestBookkeepingAroundTheWorkIsNoLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for name, c := range map[string]struct{ before, after string }{
		"gauge":                  {"INCR k", "DECR k"},
		"gauge in a transaction": {"MULTI; INCR k; EXPIRE k 60; EXEC", "DECR k"},
		"presence":               {"SADD k ME; SCARD k", "SREM k ME"},
		"presence with NX":       {"HSETNX k ME 1", "HDEL k ME"},
		"progress":               {"SETEX k 60 0", "SETEX k 60 100; DEL k"},
		"attempts":               {"GET k; SET k 0 NX EX 60; INCR k", "DEL k"},
		"cache":                  {"GET k; GET price; SET k 5 NX EX 60", "DEL k"},
		"settings":               {"MULTI; HSETNX k grace 20; HSET k next 5; EXEC", "HDEL k next"},
	} {
		t.Run(name, func(t *testing.T) {
			around := func(work func(proc)) outcome {
				return testRoute(t, "POST /x", func(p proc) int {
					sendAll(p, c.before)
					work(p)
					sendAll(p, c.after)
					return http.StatusOK
				}, seededWith("MSET", "n", 0, "price", 5))
			}
			correct := around(func(p proc) { p.Redis("INCR", "n") })
			require.Empty(t, correct.Findings)
			require.Contains(t, correct.text, "the key k as a lock")
			require.Equal(t, []string{"lost-update"}, around(addUnsafely).rules(rules.Error))
		})
	}
}

func TestBookkeepingUnderALockIsNoInnerLock(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for commands, locks := range map[string]int{
		"SET k 0 NX EX 60; INCR k; INCR n; DEL k":           1,
		"GET k; GET price; SET k 5 NX EX 60; INCR n; DEL k": 1,
		"HSETNX k ME 1; INCR n; HDEL k ME":                  1,
		"SET k ME NX EX 60; INCR n; DEL k":                  2,
	} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			if recipe.SetNX(p) {
				sendAll(p, commands)
				recipe.Unlock(p)
			}
		})
		require.Len(t, o.Lock.Keys, locks, commands)
	}
}

// Each of these lets a rival in, and its work leaves no outcome that could be wrong.
func TestSemaphoresAndBrokenLocksAreNoBookkeeping(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	always := func(string) bool { return true }
	isOK := func(reply string) bool { return reply == "OK" }
	isOne := func(reply string) bool { return reply == "1" }
	hasRoom := func(reply string) bool { n, err := strconv.Atoi(reply); return err == nil && n <= 500 }
	for name, c := range map[string]struct {
		acquire, release string
		enters           func(reply string) bool
	}{
		"counted permits":  {"INCR k", "DECR k", hasRoom},
		"listed permits":   {"SADD k ME; SCARD k", "SREM k ME", hasRoom},
		"scripted permits": {"EVAL return(redis.call('incr',KEYS[1])<500)and(7)or(-1) 1 k", "DECR k", func(r string) bool { return r != "-1" }},
		"no NX":            {"SET k ME EX 60", "DEL k", isOK},
		"token as field":   {"HSETNX k ME 1", "HDEL k ME", isOne},
		"ignored refusal":  {"SET k ME NX EX 60", "DEL k", always},
		"checked release":  {"SET k ME EX 60", "GET k; DEL k", always},
		"first to count":   {"INCR k", "DEL k", isOne},
	} {
		t.Run(name, func(t *testing.T) {
			o := testWith(t, experiment.Everyday, func(p proc) {
				if c.enters(sendAll(p, c.acquire)) {
					p.Redis("INCR", "n")
				}
				sendAll(p, c.release)
			})
			require.Equal(t, []string{"k"}, o.Lock.Keys)
		})
	}
}
