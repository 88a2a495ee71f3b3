package search

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/chubby"
	"locksim/models/consul"
	"locksim/models/etcd"
	"locksim/models/kubernetes"
	"locksim/models/lease"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/models/sql"
	"locksim/models/zookeeper"
)

// What a limit is about.
const (
	two  = "two holders from so much on"
	data = "data is overwritten from so much on"
	soon = "two holders only if it strikes so soon after the grant"
	wait = "the next one waits so long"
	none = "no harm"
)

// figure is what one danger does to a lock, and where that figure comes from: a row of
// claims/ledger.txt ("S7"), or what follows from the options alone. Each message takes 1 ms. The holder
// asks at 0.001, so Redis sets its key at 0.002, and the holder has the lock from 0.003 on. The
// lease table takes two questions, and gives the lock at 0.005.
type figure struct {
	danger, what string
	want         time.Duration
	origin       string
}

// TestLimits holds what a Probe measures against closed forms: to the millisecond where one
// server answers, and to a few messages where a group has to agree.
func TestLimits(t *testing.T) {
	t.Parallel()
	const s, ms, us = time.Second, time.Millisecond, time.Microsecond
	const percent = 10_000_000 // of a drift, in parts per billion
	const group = 25 * ms
	for _, c := range []struct {
		name        string
		system      models.System
		renew, work time.Duration
		slow        bool // a second and more
		about       time.Duration
		figures     []figure
	}{
		{"redis", redis.SetNX{TTL: 30 * s, Replicas: 2, Lag: 50 * ms}, 10 * s, 0, false, 0, []figure{
			{"pause", two, 20*s + 1*ms, "S7, S11: it wakes at 10.003 + P and is told 2 ms later; another asks at 30.003, has it at 30.005"},
			{"suspend", two, 20*s + 1*ms, "S8: as a pause"},
			{"hang", two, 19*s + 999*ms, "the renewal comes at 10.004, and the key is gone at 30.003"},
			{"ahead", two, 20*s + 1*ms, "S29: a jump by all that is left when another asks, just before the renewal"},
			{"failover", soon, 50*ms + us, "S20: the lag; the key is set 1 ms before the holder knows, and told in 1 ms"},
			{"unreachable", two, 10*s + 51*ms, "renewals 1 and 2 are lost, 10 s and a time-out of 50 ms apart; 3 comes after 30 s"},
			{"unreachable", data, 10*s + 51*ms, "the holder writes while another has the lock, before renewal 3 tells it"},
			{"death", wait, 30*s + 2*ms, "S25: the key deletes itself; the next one asks then, and is told 2 ms later"},
			{"drift", none, 0, "30 s are 20 s on a clock 50 % fast, and renewals come each 10 s"},
		}},
		{"redis without renewal", redis.SetNX{TTL: 10 * s}, 0, 8 * s, false, 0, []figure{
			{"pause", two, 1*s + 990*ms, "S7: 10.005, when another has it, less 8.016: 3 rounds of 2.667 s, and 4 ms for its read and write"},
			{"late", data, 1*s + 992*ms, "S9: sent at 8.014, it arrives 1 ms and the delay later, after another has read at 10.006"},
			{"ahead", data, 1*s + 989*ms, "S29: who asks at 8.014 has the lock before the work is over at 8.016, and the key is gone at 10.003"},
			{"drift", two, 25 * percent, "10 s are 8 s on a clock 25 % fast"},
		}},
		{"redis for half its term", redis.SetNX{TTL: 10 * s}, 0, 0, false, 0, []figure{
			{"pause", two, 4*s + 990*ms, "S7: as above, with 3 rounds of 1.667 s: 10.005 less 5.016"},
			{"ahead", data, 5*s + 6*ms, "S29: another asks at 4.997, and the key is gone at 10.003"},
		}},
		{"the widget", lease.Ideal{TTL: 10 * s}, 0, 1 * s, false, 0, []figure{
			{"pause", two, 8*s + 990*ms, "section 4: P > 10 s less the work, which is 3 rounds of 333 ms and 4 ms: 1.011 s"},
			{"death", wait, 10 * s, "S6"},
		}},
		{"redlock until its deadline", redis.Redlock{TTL: 10 * s, Order: map[string][]string{"c2": {"r5", "r4", "r3", "r2", "r1"}}}, 0, 20 * s, false, group, []figure{
			{"drift", two, 12_350_000, "section 4: 10 s / (1 + x) = 10 s - 102 ms, less 20 ms to ask all nodes twice"},
			{"my-ahead", none, 0, "S39: it measures on a monotonic clock"},
			{"death", wait, 10 * s, "S30"},
		}},
		{"lease table", sql.Lease{TTL: 30 * s, Standby: true, Lag: 50 * ms, Timeout: s}, 10 * s, 0, false, 0, []figure{
			{"pause", two, 20*s + 3*ms, "S53, as S7: it wakes at 10.005 + P and is told 2 ms later; another has it at 30.009"},
			{"failover", soon, 50*ms + us, "S57: the lag"},
			{"unreachable", two, 11*s + ms, "renewals 1 and 2 are lost, 10 s and a time-out apart"},
			{"ahead", two, 20*s + 13*ms, "S56: DB jump; another's second question comes at 9.992, and the row is free after 30.004"},
			{"my-ahead", none, 0, "S56: client skew has no effect"},
		}},
		{"kubernetes", kubernetes.LeaderElection{}, 0, 0, false, group, []figure{
			{"death", wait, 17*s + 144*ms, "LeaseDuration 15 s, asked every 15 s / 7"},
		}},
		{"chubby", chubby.Lock{}, 0, 0, false, group, []figure{
			{"death", wait, 12 * s, "Burrows 2006, section 2.8: a lease of 12 s"},
		}},
		{"zookeeper", zookeeper.Mutex{}, 0, 0, true, group, []figure{
			{"pause", two, 7320 * ms, "a session of 10 s ends at the next whole 2 s: heard of at 3.35 s, at 14 s; the next ping is at 6.68 s"},
		}},
		{"consul", consul.Lock{TTL: 10 * s}, 0, 0, true, group, []figure{
			{"pause", two, 30 * s, "section 4: 2 x 10 s and a lock-delay of 15 s, less the 5 s since the last renewal"},
			{"death", wait, 35 * s, "section 4: 2 x 10 s and a lock-delay of 15 s"},
		}},
		{"etcd", etcd.Etcd{TTL: 30 * s}, 0, 0, true, group, []figure{
			{"pause", two, 20 * s, "S44: a keepalive each third of the TTL"},
		}},
	} {
		if c.slow && !thorough.On() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p, err := NewProbe(Use{System: c.system, Store: resource.Plain("doc"), Renew: c.renew, Work: c.work})
			require.NoError(t, err)
			defer p.Close()
			answers := map[string]Answer{}
			for _, f := range c.figures {
				a, asked := answers[f.danger]
				if !asked {
					i := slices.IndexFunc(p.Dangers(), func(d Danger) bool { return d.Name == f.danger })
					a = p.Ask(p.Dangers()[i])
					answers[f.danger] = a
				}
				f.check(t, &a, c.about)
			}
		})
	}
}

// check allows for so much, and for the grain of a drift.
func (f *figure) check(t *testing.T, a *Answer, about time.Duration) {
	t.Helper()
	var got time.Duration
	yes := a.Two.Yes
	switch f.what {
	case two:
		got = a.Two.Size
	case data:
		yes, got = a.Data.Yes, a.Data.Size
	case soon:
		require.Len(t, a.Two.Spans, 1, "%s: %s", f.danger, f.origin)
		got = a.Two.Spans[0].To
	case wait:
		yes, got = true, a.Wait
	case none:
		require.False(t, a.Harmful(), "%s: %s", f.danger, f.origin)
		return
	}
	require.True(t, yes, "%s: %s", f.danger, f.origin)
	if a.Name == "drift" {
		about = grain(&a.Danger)
	}
	require.InDelta(t, f.want, got, float64(about), "%s: %s: %s", f.danger, f.what, f.origin)
}
