package explore_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
)

func mailsOnce(t *runner.Target) { t.Once = []string{"mails"} }

// mustRedis ends the process after an error.
func mustRedis(p proc, command ...any) string {
	reply := p.Redis(command...)
	if reply == guesttest.Failed {
		p.Exit(guest.Exit{Code: 1})
	}
	return reply
}

// A poller that dies between a mail and its record sends it again, with another time.
func TestRepeatByAPollerMayHaveAnotherTime(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	const sendAndMark = `redis.call("rpush", KEYS[1], ARGV[1]) return redis.call("srem", KEYS[2], ARGV[2])`
	for _, isAtomic := range []bool{false, true} {
		o := testWith(t, experiment.Everyday, everyHalfMinute(func(p proc) {
			ifFree(p, func() {
				for _, job := range openJobs(p) {
					if mail := fmt.Sprint("job ", job, " at ", p.Wall().Milliseconds()); isAtomic {
						mustRedis(p, "EVAL", sendAndMark, 2, "mails", "open", mail, job)
					} else {
						mustRedis(p, "RPUSH", "mails", mail)
						mustRedis(p, "SREM", "open", job)
					}
				}
			})
		}), threeOpenJobs, mailsOnce)
		require.Equal(t, !isAtomic, o.fault(t, "kill").Repeated)
	}
}

func TestEffectsThatLookAlikeAreAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	requireAssumed(t, "contention", "one copy alone repeats no effect", func(p proc, flawed bool) {
		for _, job := range []string{"a", "b"} {
			if mustRedis(p, "SADD", "done", job) == "1" {
				mustRedis(p, "RPUSH", "mails", fmt.Sprint(map[bool]string{false: job}[flawed], " at ", p.Wall().Milliseconds()))
			}
		}
	}, mailsOnce)
	requireAssumed(t, "kill", "a repeated effect has the same content", func(p proc, flawed bool) {
		everyHalfMinute(func(p proc) {
			if mustRedis(p, "SADD", "done", "a") == "1" || flawed {
				id := make([]byte, 16)
				p.Random(id)
				mustRedis(p, "RPUSH", "mails", fmt.Sprintf("%x", id))
			}
		})(p)
	}, mailsOnce)
}

// A rival that takes the next job has not taken over the dead worker's. Only its reaper does, five minutes after its start.
func TestSlowReaperEndsTheClaimOfADeadWorker(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	reap := func(p proc, key string) {
		claimed := mustRedis(p, "GET", key)
		if since, err := strconv.ParseInt(claimed, 10, 64); err == nil && p.Wall()-time.Duration(since) > time.Minute {
			mustRedis(p, "EVAL", recipe.DeleteIfOwner, 1, key, claimed)
		}
	}
	for _, reaps := range []bool{true, false} {
		o := testWith(t, experiment.Everyday, func(p proc) {
			for round := 1; ; round++ {
				for _, job := range openJobs(p) {
					key, now := fmt.Sprint("claim:", job), int64(p.Wall())
					if mustRedis(p, "SETNX", key, now) == "1" {
						p.Sleep(time.Second)
						mustRedis(p, "SREM", "open", job)
						mustRedis(p, "EVAL", recipe.DeleteIfOwner, 1, key, now)
					}
				}
				if p.Sleep(time.Minute); reaps && round%5 == 0 {
					for job := range 3 {
						reap(p, fmt.Sprint("claim:", job+1))
					}
				}
			}
		}, threeOpenJobs)
		require.Equal(t, map[bool][]string{false: {"never-expires"}}[reaps], o.rules(rules.Error))
	}
}

func TestIDsThatCannotBeVariedAreAnAssumption(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	requireAssumed(t, "kill", "a repeated effect has the same ID", func(p proc, flawed bool) {
		everyHalfMinute(func(p proc) {
			if mustRedis(p, "SADD", "done", "a") == "1" {
				mustRedis(p, "INCR", "ids")
				if id := mustRedis(p, "INCR", "ids"); id == "2" || !flawed {
					mustRedis(p, "RPUSH", "mails", id)
				}
			}
		})(p)
	}, mailsOnce)
}
