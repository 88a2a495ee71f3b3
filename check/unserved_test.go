package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	. "locksim/check"
	"locksim/history"
)

// attempt is one of who's from c to r, refused though it had the lock on some servers, which it
// gave back.
func (t *tape) attempt(c, r float64, who string, grant int32, nodes ...string) {
	t.call(c, who, history.Acquire, grant)
	for _, n := range nodes {
		t.freed((c+r)/2, n, who, history.FreedDeleted, who)
	}
	t.ret(r, who, history.Refused, value(who))
}

// Nobody has the lock, and c2 waits for it to the end. Who or what keeps it from it is told by what is
// on record, and where nothing shows it, that is said.
func TestWhatKeepsALockFromWhoWaits(t *testing.T) {
	refused := func(tp *tape) {
		tp.call(50, "c2", history.Acquire, 9)
		tp.send(50, "c2", "r1", "SET")
		tp.answer(50.1, "r1", "c2", 50.2)
		tp.ret(50.2, "c2", history.Refused)
	}
	leads := func(s float64, who string, term int64) func(*tape) {
		return func(tp *tape) { tp.on(s, history.Event{Kind: history.Elected, Who: who, Version: term}) }
	}
	steps := func(s float64, who string, term int64) func(*tape) {
		return func(tp *tape) {
			tp.on(s, history.Event{Kind: history.SteppedDown, Who: who, Version: term, Why: "no majority answers"})
		}
	}
	fault := func(s float64, who, line, did string) func(*tape) {
		return func(tp *tape) { tp.fault(s, who, line, did) }
	}
	const silent = " At 2.000 r1 is killed, stays down for 1h0m0s and restarts empty."
	for _, c := range []struct {
		name  string
		what  []func(*tape)
		blame Blame
		who   string
		cause string
	}{
		{"each has some servers", []func(*tape){func(tp *tape) {
			tp.call(49, "c1", history.Acquire, 1)
			tp.attempt(49, 50, "c2", 2, "r4", "r5")
			tp.freed(50, "r1", "c1", history.FreedDeleted, "c1")
			tp.freed(50, "r2", "c1", history.FreedDeleted, "c1")
			tp.ret(50.5, "c1", history.Refused, value("c1"))
		}}, Recipe, "", " c2 has the lock on r4 and r5 alone, last at 50.000. c1 has the lock on r1 and r2 alone, last at 50.500."},
		{"one had some, long before", []func(*tape){func(tp *tape) {
			tp.attempt(10, 11, "c1", 1, "r1", "r2")
			tp.end(12, "c1", "")
			tp.attempt(49, 50, "c2", 2, "r4", "r5")
		}}, "", "", unshown},
		{"the others are down", []func(*tape){fault(2, "r1", "restart r1 kill 1h0m0s", "restarted empty"), func(tp *tape) {
			tp.attempt(49, 50, "c2", 2, "r2")
			tp.answer(50, "r2", "c2", 50)
		}}, Service, "r1", silent},
		{"its attempt takes longer than the lock lasts", []func(*tape){func(tp *tape) {
			tp.call(30, "c2", history.Acquire, 2)
			tp.freed(40, "r1", "v2", history.FreedExpired, "")
			tp.ret(41, "c2", history.Refused, value("v2"))
		}}, Recipe, "c2", " At 40.000 c2's key has expired on r1. At 41.000 c2 fails to acquire the lock."},
		{"it is cut off", []func(*tape){fault(2, "c2", "partition c2|r1", "cut off"), func(tp *tape) {
			tp.h.Events[0].Peer = "r1"
			tp.call(50, "c2", history.Acquire, 9)
		}}, "", "", " At 2.000 c2 is partitioned from r1."},
		{"it was cut off", []func(*tape){fault(2, "c2", "partition c2|r1 1s", "cut off"), func(tp *tape) {
			tp.heal(3, "c2", "partition c2|r1 1s")
			tp.call(50, "c2", history.Acquire, 9)
		}}, "", "", unshown},
		{"the server stands still", []func(*tape){fault(2, "r1", "pause r1 gc 1h0m0s", "paused (gc)"), func(tp *tape) {
			tp.call(50, "c2", history.Acquire, 9)
		}}, Service, "r1", " At 2.000 r1 is paused (gc) for 1h0m0s."},
		{"its leader is dead", []func(*tape){leads(0, "r1", 1), fault(2, "r1", "restart r1 kill 1h0m0s", "restarted empty"), func(tp *tape) {
			tp.call(50, "c2", history.Acquire, 9)
			tp.answer(50, "r2", "c2", 50) // not the leader
		}}, Service, "", silent + " From 2.000 on the cluster has no leader."},
		{"its leader has stepped down", []func(*tape){leads(0, "r1", 1), steps(2, "r1", 1), refused}, Service, "",
			" At 2.000 r1 steps down: no majority answers. From 2.000 on the cluster has no leader."},
		{"another leads since", []func(*tape){leads(0, "r1", 1), leads(1, "r2", 2), steps(2, "r1", 1), refused}, "", "", unshown},
		{"it does not know of its own attempt", []func(*tape){func(tp *tape) {
			tp.did(2, 3, "c2", history.Acquire, 1, history.Unknown)
		}, refused}, Recipe, "c2", " At 3.000 c2 does not learn whether it has the lock."},
	} {
		t.Run(c.name, func(t *testing.T) {
			tp := newTape()
			for _, happens := range c.what {
				happens(tp)
			}
			tp.h.End = sec(60)
			p := progressOf(tp)
			require.Equal(t, []any{Stalled, c.blame, c.who}, []any{p.Status, p.Blame, p.Who})
			require.Contains(t, p.Cause, "and nobody has it."+c.cause)
		})
	}
}
