package explore_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/thorough"
)

// bookingWith is a service that confirms a booking in a second step, and has a timer.
func bookingWith(confirm stateChange, round func(proc)) func(proc) {
	return withTimer(20*time.Second, func(p proc) int {
		if p.Redis("HGET", "bookings", p.Name()) != "nil" {
			return http.StatusConflict
		}
		p.Redis("DECR", "stock")
		p.Redis("HSET", "bookings", p.Name(), "pending")
		return statusIf(confirm(p, "pending", "paid"))
	}, round)
}

func overwriteBooking(p proc, _, to string) bool {
	return p.Redis("HSET", "bookings", p.Name(), to) == "0"
}

func moveBooking(p proc, from, to string) bool { return moveBookingOf(p, p.Name(), from, to) }

func moveBookingOf(p proc, owner, from, to string) bool {
	return p.Redis("EVAL", `if redis.call("HGET", KEYS[1], ARGV[1]) ~= ARGV[2] then return 1 end
		return redis.call("HSET", KEYS[1], ARGV[1], ARGV[3])`, 1, "bookings", owner, from, to) == "0"
}

func isOverdue(p proc) bool {
	return p.Redis("HGET", "bookings", "c1") == "pending" && isPast(p, 30*time.Minute)
}

func giveUp(p proc) {
	if isOverdue(p) && moveBookingOf(p, "c1", "pending", "failed") {
		p.Redis("INCR", "stock")
	}
}

func TestRequestMustNotGoOnOnceATimerHasGivenItUp(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(faults experiment.Profile, confirm stateChange, round func(proc)) outcome {
		return testWith(t, faults, bookingWith(confirm, round), requesting("POST /book"), freeOrder)
	}
	race(experiment.Pauses, overwriteBooking, giveUp).requireAged(t, "The timer has given the request up")
	race(experiment.Everyday, overwriteBooking, giveUp).requireClean(t)

	o := race(experiment.Pauses, moveBooking, giveUp)
	o.requireClean(t)
	require.Contains(t, o.fault(t, "kill").Assumptions, "the timer for unfinished work has no other race")

	o = race(experiment.Pauses, overwriteBooking, func(p proc) {
		if isOverdue(p) {
			moveBookingOf(p, "c1", "pending", "overdue")
		}
	})
	require.Contains(t, o.fault(t, "stall").Assumptions, "a request may overrule a timer")

	race(experiment.Pauses, overwriteBooking, func(p proc) {
		if isOverdue(p) {
			p.Redis("HSET", "bookings", "slow", 1)
		}
	}).requireClean(t)
}

func TestSchedulerThatLogsEachMissedTickIsSparedTheLongWaits(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for logs, wantsLongWaits := range map[bool]bool{true: false, false: true} {
		var waitsLong atomic.Bool
		o := testWith(t, experiment.Everyday, func(p proc) {
			last := p.Wall()
			withTimer(30*time.Second, payOrder, func(p proc) {
				now := p.Wall()
				waitsLong.CompareAndSwap(false, now-last > 3*time.Hour)
				for ; logs && last < now-time.Minute; last += 30 * time.Second {
					p.Log("missed a tick")
					p.Sleep(time.Millisecond)
				}
				last = now
				isPending(p)
			})(p)
		}, requesting("POST /pay"), pendingOrder)
		require.Equal(t, testreport.Pass, o.Status)
		require.Equal(t, wantsLongWaits, waitsLong.Load())
		require.Equal(t, logs, strings.Contains(fmt.Sprint(o.NotTested), "what timers do with data that is over 50"))
	}
}

func TestStudyOfTimersCanBeInterruptedAnywhere(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	stride := int64(7)
	if pinned.On() {
		stride = 2
	}
	expire := sweepingAfter(10*time.Minute, moveState)
	for name, service := range map[string]func(proc){
		"poll":    bookingWith(moveBooking, giveUp),
		"timeout": withTimeout(time.Hour, holdOrder, payOrder, expire),
		"job":     daily(runner.Never, func(p proc) int { return statusIf(holdOrder(p)) }, expire),
	} {
		t.Run(name, func(t *testing.T) {
			for processes, discovered := int64(1), false; !discovered; processes += stride {
				ctx, cancel := context.WithCancel(t.Context())
				var started atomic.Int64
				target := targetOf(func(p proc) {
					if started.Add(1) == processes {
						cancel()
					}
					service(p)
				})
				holdAndPay(&target)
				report, err := explore.Test(ctx, target, explore.Options{Phase: func(phase discover.Phase) {
					discovered = discovered || phase == explore.Interleaving
				}})
				require.ErrorIs(t, err, context.Canceled)
				require.Equal(t, testreport.Inconclusive, outcomeOf(t, report).Status)
			}
		})
	}
}
