package explore_test

import (
	"context"
	"fmt"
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
	"locksim/internal/testing/thorough"
)

// bookingWith is a service that confirms a booking in a second step, and has a timer.
func bookingWith(confirm stateChange, round func(proc)) func(proc) {
	return withTimer(20*time.Second, func(p proc) int { return statusIf(holdOrder(p) && confirm(p, "pending", "paid")) }, round)
}

func TestRequestMustNotGoOnOnceATimerHasGivenItUp(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(faults experiment.Profile, confirm stateChange, round func(proc)) outcome {
		return testWith(t, faults, bookingWith(confirm, round), requesting("POST /book"), freeOrder)
	}
	giveUp := sweepingAfter(30*time.Minute, moveState)
	race(experiment.Pauses, overwriteState, giveUp).requireAged(t, "The timer has given the request up")
	race(experiment.Everyday, overwriteState, giveUp).requireClean(t)

	o := race(experiment.Pauses, moveState, giveUp)
	o.requireClean(t)
	require.Contains(t, o.fault(t, "kill").Assumptions, "the timer for unfinished work has no other race")

	o = race(experiment.Pauses, overwriteState, func(p proc) {
		if isPending(p) && isPast(p, 30*time.Minute) {
			moveState(p, "pending", "overdue")
		}
	})
	require.Contains(t, o.fault(t, "stall").Assumptions, "a request may overrule a timer")

	race(experiment.Pauses, overwriteState, func(p proc) {
		if isPending(p) && isPast(p, 30*time.Minute) {
			p.Redis("HSET", "order", "slow", 1)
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
	expire := sweepingAfter(10*time.Minute, moveState)
	for name, service := range map[string]func(proc){
		"poll":    bookingWith(moveState, expire),
		"timeout": withTimeout(time.Hour, holdOrder, payOrder, expire),
		"job":     daily(runner.Never, func(p proc) int { return statusIf(holdOrder(p)) }, expire),
	} {
		t.Run(name, func(t *testing.T) {
			for processes, discovered := int64(1), false; !discovered; processes += 2 {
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
