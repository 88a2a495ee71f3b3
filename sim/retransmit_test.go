package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/tcp"
	"locksim/sim"
)

// listener notes the pieces that it gets and the end of each connection.
type listener struct {
	*diary
	conn *sim.Conn
}

func (l *listener) Serve(_ *sim.Server, r sim.Request) {
	if l.conn = r.Conn(); r.Body != "hello" {
		l.note("db got %v", r.Body)
	}
}

func (l *listener) Disconnected(*sim.Server, *sim.Conn) { l.note("db saw the close") }

// The expected times follow from tcp(7) and ip-sysctl: retransmissions after 0.2, 0.6, 1.4, 3, 6.2, 12.6,
// 25.4, 51, 102.2, 204.6 s and then every 120 s, until 924.6 s, or 102.2 s for a closed socket.
// The connection is established at 0, and the partition and the client's action begin at 1 s.
func TestTCPUnderAPartition(t *testing.T) {
	t.Parallel()
	const s = time.Second
	type action func(*sim.Process, *sim.Conn, *listener)
	write := func(p *sim.Process, c *sim.Conn, _ *listener) { require.NoError(t, p.Write(c, "a")) }
	hangUp := func(p *sim.Process, c *sim.Conn, _ *listener) { p.Hangup(c) }
	wait := func(d time.Duration) action {
		return func(p *sim.Process, _ *sim.Conn, _ *listener) { p.Sleep(d) }
	}
	push := func(_ *sim.Process, _ *sim.Conn, l *listener) { l.conn.Push("b") }
	evict := func(_ *sim.Process, _ *sim.Conn, l *listener) { l.conn.Close() }
	probing := sim.Timeouts{Idle: 30 * s, Interval: s, Probes: 10}
	for _, c := range []struct {
		name     string
		outage   time.Duration
		timeouts sim.Timeouts
		actions  []action
		want     []string
	}{
		{name: "a write outlasts a minute", outage: 60 * s, actions: []action{write}, want: []string{"1m43.2s db got a"}},
		{name: "the last retransmission", outage: 800 * s, actions: []action{write}, want: []string{"13m25.6s db got a"}},
		{name: "the client gives up", outage: 810 * s, actions: []action{write}, want: []string{"15m25.6s db: no reply in time"}},
		{name: "the server gives up", outage: 810 * s, actions: []action{push}, want: []string{"15m25.6s db saw the close"}},
		{name: "writes share a timer", outage: 48 * s, actions: []action{write, wait(20 * s), write},
			want: []string{"52s db got a", "52s db got a"}},
		{name: "a lost close", outage: 15 * s, actions: []action{hangUp},
			want: []string{"1s db: connection reset", "26.4s db saw the close"}},
		{name: "a close follows its data", outage: 15 * s, actions: []action{write, wait(5 * s), hangUp},
			want: []string{"6s db: connection reset", "26.4s db got a", "26.4s db saw the close"}},
		{name: "a closed socket gives up early", outage: 60 * s, actions: []action{write, hangUp},
			want: []string{"1s db: connection reset"}},
		{name: "and resets what the server sends later", outage: 60 * s, actions: []action{write, hangUp, wait(200 * s), push},
			want: []string{"3m21s db: connection reset", "3m21s db saw the close"}},
		{name: "the server's close is lost", outage: 5 * s, actions: []action{evict}, want: []string{"7.2s db: connection reset"}},
		{name: "a user timeout", outage: 60 * s, timeouts: sim.Timeouts{User: 5 * s}, actions: []action{write},
			want: []string{"6s db: no reply in time"}},
		{name: "a user timeout spares an idle connection", outage: 60 * s, timeouts: sim.Timeouts{User: 5 * s}},
		{name: "keepalive", outage: 60 * s, timeouts: probing, want: []string{"40s db: no reply in time"}},
		{name: "the last probe is answered", outage: 37500 * ms, timeouts: probing},
		{name: "no probes while data is unacknowledged", outage: 60 * s, timeouts: probing, actions: []action{write},
			want: []string{"1m43.2s db got a"}},
		{name: "a user timeout replaces the count of probes", outage: 60 * s,
			timeouts: sim.Timeouts{Idle: 30 * s, Interval: s, Probes: 10, User: 33 * s}, want: []string{"33s db: no reply in time"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got := play(t, sim.Config{}, func(w *sim.World, d *diary) {
				l := &listener{diary: d}
				db := w.Server("db", l)
				w.At(s, func() {
					id := w.AddRule("partition", func(sim.Message) sim.Ruling { return sim.Lose() })
					w.In(c.outage, func() { w.RemoveRule(id) })
				})
				w.At(time.Hour, func() { l.diary = &diary{w: w} }) // The exit closes the connection.
				w.Go("c1", func(p *sim.Process) {
					conn := p.Dial(db)
					conn.SetTimeouts(c.timeouts)
					require.NoError(t, p.Write(conn, "hello"))
					p.Sleep(s)
					for _, act := range c.actions {
						act(p, conn, l)
					}
					read(p, conn, d, 2*time.Hour)
				})
			})
			require.Equal(t, c.want, got)
		})
	}
}

func TestKeepaliveFindsARebootedServer(t *testing.T) {
	t.Parallel()
	got := play(t, sim.Config{}, func(w *sim.World, d *diary) {
		db := w.Server("db", &listener{diary: d})
		w.At(70*time.Second, func() { db.Crash(true) })
		w.At(75*time.Second, db.Start)
		w.Go("c1", func(p *sim.Process) {
			conn := p.Dial(db)
			conn.SetTimeouts(sim.Timeouts{Idle: 30 * time.Second, Interval: time.Second, Probes: 10})
			require.NoError(t, p.Write(conn, "hello"))
			read(p, conn, d, time.Hour)
		})
	})
	require.Equal(t, []string{"1m30s db: connection reset"}, got)
}

// Timeouts that double from 0.2 s end after 0.2 (2^n - 1) s: 51 s, then 102.2 s. From 204.6 s on they are 120 s
// apart, so the one after 804.6 s is the limit of 924.6 s.
func TestRedelivery(t *testing.T) {
	t.Parallel()
	after, delivered := tcp.Redelivery(52500 * ms)
	require.True(t, delivered)
	require.Equal(t, 102200*ms, after)
	_, delivered = tcp.Redelivery(810 * time.Second)
	require.False(t, delivered)
}
