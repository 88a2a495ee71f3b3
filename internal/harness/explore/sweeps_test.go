package explore_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/harness/walltime"
	"locksim/internal/testing/thorough"
)

// These tests are about a service whose own timer handles what has expired.

func sweepingAfter(deadline time.Duration, move stateChange) func(proc) {
	return func(p proc) { expiringAfter(deadline, move)(p) }
}

// sweepingAlone is safe against the timer of another copy.
func sweepingAlone(deadline time.Duration, move stateChange) func(proc) {
	return func(p proc) { asOnlyRelay(p, func() { expiringAfter(deadline, move)(p) }) }
}

func payingWithin(deadline time.Duration, move stateChange) func(proc) int {
	return func(p proc) int {
		return statusIf(underLock(p, "order", func() bool { return isPending(p) && !isPast(p, deadline) && move(p, "pending", "paid") }))
	}
}

func (o outcome) requireTimerRaced(t *testing.T) {
	t.Helper()
	o.requireClean(t)
	require.Contains(t, o.fault(t, "kill").Assumptions, "no fault hits the handling of expired data")
	require.NotContains(t, fmt.Sprint(o.NotTested), "races with a timer")
}

func TestTwoTimersMustNotReleaseOneReservationTwice(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	sweeping := func(round func(proc)) outcome { return testOutbox(t, sending("DECR stock"), round, pendingOrder) }
	o := sweeping(sweepingAfter(time.Hour, overwriteState))
	o.requireAged(t, "data that has aged")
	require.Len(t, o.rules(rules.Error), 1)
	sweeping(sweepingAfter(time.Hour, moveState)).requireTimerRaced(t)
	require.Empty(t, sweeping(func(p proc) { isPending(p) }).fault(t, "contention").Assumptions)
}

func TestTimerFiresDuringARequest(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(pay stateChange, round func(proc)) outcome {
		return testOutbox(t, payingWithin(time.Hour, pay), round, pendingOrder)
	}
	race(overwriteState, sweepingAfter(time.Hour, moveState)).requireAged(t, "A deadline passes")
	race(moveState, sweepingAfter(time.Hour, moveState)).requireTimerRaced(t)
	race(overwriteState, sweepingAfter(time.Hour+10*time.Second, moveState)).requireTimerRaced(t)
	race(overwriteState, func(p proc) {
		if isPending(p) && isPast(p, time.Hour) {
			underLock(p, "order", func() bool { return expiringAfter(time.Hour, overwriteState)(p) == http.StatusOK })
		}
	}).requireTimerRaced(t)
}

func TestRequestComesBetweenTheStepsOfATimer(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, deadline := range []time.Duration{time.Hour, orderLifetime} {
		pay := payingWithin(deadline, moveState)
		testOutbox(t, pay, sweepingAlone(time.Hour, overwriteState), pendingOrder).requireAged(t, "c2's timer")
		testOutbox(t, pay, sweepingAlone(time.Hour, moveState), pendingOrder).requireTimerRaced(t)
	}
}

func TestPaymentComesBetweenTheStepsOfARival(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(expire stateChange) outcome {
		return testRivals(t, answering(func(p proc) bool { return !isPast(p, time.Hour) && moveState(p, "pending", "paid") }),
			sweepingAfter(time.Hour, expire), pendingOrder)
	}
	race(overwriteState).requireAged(t, "A deadline passes")
	require.Equal(t, testreport.Pass, race(moveState).Status)
}

func TestSlowTimerIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, period := range []time.Duration{5 * time.Minute, time.Hour} {
		race := func(pay stateChange) outcome {
			return testTimer(t, period, payingWithin(3*time.Hour, pay), sweepingAfter(3*time.Hour, moveState), pendingOrder)
		}
		race(overwriteState).requireAged(t, "A deadline passes")
		race(moveState).requireTimerRaced(t)
	}
}

func TestSlowTimerThatAlwaysWritesIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(round func(proc)) outcome {
		return testTimer(t, 10*time.Minute, sending("DECR stock"), round, pendingOrder)
	}
	race(func(p proc) { p.Redis("SET", "stock", numberIn(p.Redis("GET", "stock"))+5) }).requireAged(t, "c2's timer")
	race(func(p proc) { p.Redis("INCRBY", "stock", 5) }).requireTimerRaced(t)
	require.Empty(t, race(func(p proc) { p.Redis("SET", "heartbeat", 5) }).fault(t, "contention").Assumptions)
}

func TestTimerMeetsDataThatExpiresSoon(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(pay stateChange) outcome {
		return testOutbox(t, payingWithin(time.Minute, pay), sweepingAfter(time.Minute, moveState), pendingOrder)
	}
	race(overwriteState).requireAged(t, "A deadline passes")
	race(moveState).requireTimerRaced(t)
}

func TestTimerThatNoRequestCanMeetIsListed(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	o := testOutbox(t, func(p proc) int {
		if isPast(p, time.Hour/2) {
			return http.StatusUnauthorized
		}
		return payingWithin(time.Hour, overwriteState)(p)
	}, sweepingAfter(time.Hour, moveState), pendingOrder)
	require.Contains(t, o.fault(t, "contention").Assumptions, "nothing meets the timer for expired data")
}

func TestTimerMeetsTheSecondRequestOfASequence(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(pay stateChange) outcome {
		placeOrPay := func(p proc) int {
			if p.Redis("HGET", "order", "state") == "nil" && p.Redis("HSETNX", "order", "state", "pending") == "1" {
				return http.StatusCreated
			}
			return payingWithin(time.Hour, pay)(p)
		}
		return testWith(t, experiment.Everyday, withTimer(20*time.Second, placeOrPay, sweepingAfter(time.Hour, moveState)),
			requesting("POST /order", "POST /pay"))
	}
	race(overwriteState).requireAged(t, "A deadline passes")
	race(moveState).requireTimerRaced(t)
}

func TestIdleServiceMissesNoCronTick(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	for _, countsFromBoot := range []bool{false, true} {
		race := func(expire stateChange) outcome {
			service := func(p proc) {
				var first time.Duration
				if countsFromBoot {
					first = p.Wall() - 30*time.Second
				}
				withTimer(time.Second, payingWithin(orderLifetime, moveState), func(p proc) {
					if (p.Wall()-first)%time.Minute < 2*time.Second { // A later tick is skipped.
						sweepingAlone(time.Hour, expire)(p)
					}
				})(p)
			}
			dozing := func(t *runner.Target) { t.Program.Runtime = &forking{Program: service, forks: true} }
			return testWith(t, experiment.Everyday, nil, dozing, requesting("POST /pay"), pendingOrder)
		}
		race(overwriteState).requireAged(t, "c2's timer")
		require.Equal(t, testreport.Pass, race(moveState).Status)
	}
}

func TestRefusalMayMarkWhatHasExpired(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(restocks bool) outcome {
		return testWith(t, experiment.Everyday, func(p proc) {
			p.ServeBodies(":80", func(string) (int, string) {
				switch {
				case !isPending(p):
					return http.StatusGone, "not pending"
				case !isPast(p, time.Hour):
					return statusIf(moveState(p, "pending", "paid")), ""
				case overwriteState(p, "", "expired") && restocks:
					p.Redis("INCR", "stock")
				}
				return http.StatusGone, "too late"
			})
		}, requesting("POST /pay"), pendingOrder)
	}
	race(false).requireClean(t)
	race(true).requireAged(t, "data that has aged")
}

func TestEachDeadlineOfATimerIsRaced(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(pay stateChange) outcome {
		return testOutbox(t, payingWithin(12*time.Hour, pay), func(p proc) {
			if p.Redis("HGET", "order", "overdue") != "1" && isPast(p, 10*time.Minute) {
				p.Redis("HSETNX", "order", "overdue", 1)
			}
			expiringAfter(12*time.Hour, moveState)(p)
		}, pendingOrder)
	}
	race(overwriteState).requireAged(t, "A deadline passes")
	race(moveState).requireTimerRaced(t)
}

func TestTimerWithTheOnlyLockMeetsARequestDaysLater(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	pay := func(p proc) int { return statusIf(moveState(p, "pending", "paid")) }
	testOutbox(t, pay, sweepingAlone(orderLifetime, overwriteState), pendingOrder).requireAged(t, "c2's timer")
	require.Equal(t, testreport.Pass, testOutbox(t, pay, sweepingAlone(orderLifetime, moveState), pendingOrder).Status)
}

func TestTwoTimersMustNotSendOneReminderTwice(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	reminding := func(claims bool) outcome {
		return testOutbox(t, sending("DECR stock"), func(p proc) {
			isDue := p.Redis("SISMEMBER", "reminded", "ann") == "0" && isPast(p, time.Hour)
			if isDue && (p.Redis("SADD", "reminded", "ann") == "1" || !claims) {
				p.Post("mail")
			}
		}, pendingOrder)
	}
	reminding(false).requireAged(t, "data that has aged")
	reminding(true).requireTimerRaced(t)
}

func TestSchedulerThatCatchesUpGetsShorterWaits(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(deadline time.Duration) outcome {
		return testOutbox(t, payingWithin(deadline, overwriteState), func(p proc) {
			if missed := p.Wall() - walltime.Epoch - p.Monotonic(); missed > 10*time.Hour {
				p.Sleep(missed / 10)
			}
			expiringAfter(deadline, moveState)(p)
		}, pendingOrder)
	}
	race(15*time.Minute).requireAged(t, "A deadline passes")
	require.Contains(t, race(12*time.Hour).fault(t, "contention").Assumptions, "nothing meets the timer for expired data")
}

func TestDeadlineIsMovedToACronTick(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	race := func(grace time.Duration) outcome {
		deadline := func(p proc) time.Duration { return time.Duration(numberIn(p.Redis("GET", "due"))) * time.Millisecond }
		placeOrPay := func(p proc) int {
			due := deadline(p)
			if due == 0 {
				p.Redis("HSETNX", "order", "state", "pending")
				p.Redis("SET", "due", (p.Wall() - walltime.Epoch + 10*time.Minute).Milliseconds())
				return http.StatusCreated
			}
			return payingWithin(due, overwriteState)(p) // Its lease is too short for a pause until the next minute.
		}
		everyMinute := func(p proc) {
			if p.Wall()%time.Minute < time.Second {
				expiringAfter(cmp.Or(deadline(p), runner.Never)+grace, moveState)(p)
			}
		}
		return testWith(t, experiment.Everyday, withTimer(time.Second, placeOrPay, everyMinute), requesting("POST /order", "POST /pay"))
	}
	crossesDeadline := func(f testreport.Finding) bool { return strings.Contains(f.Detail, "A deadline passes") }
	require.True(t, slices.ContainsFunc(race(0).Findings, crossesDeadline))
	require.False(t, slices.ContainsFunc(race(5*time.Second).Findings, crossesDeadline))
}
