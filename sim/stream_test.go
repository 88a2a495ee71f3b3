package sim_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/sim"
)

// chatty answers each piece, and says one more thing after that.
var chatty = serve(func(_ *sim.Server, r sim.Request) {
	r.Reply(r.Body)
	r.Conn().Push(r.Body.(string) + "!")
})

// read notes what comes on conn, until nothing does for so long, or no more will.
func read(p *sim.Process, conn *sim.Conn, d *diary, patience time.Duration) {
	for p.Poll(conn.Readable, patience); conn.Readable(); p.Poll(conn.Readable, patience) {
		piece, err := p.Read(conn)
		if err != nil {
			d.note("%v", err)
			return
		}
		d.note("%v", piece)
	}
}

// together makes one line of those that have the same instant.
func together(lines []string) (list []string) {
	last := ""
	for _, line := range lines {
		at, what, _ := strings.Cut(line, " ")
		if at == last {
			list[len(list)-1] += " " + what
		} else {
			list = append(list, line)
		}
		last = at
	}
	return list
}

// TestPieces: c1 writes three pieces at once to db, 1 ms away, which says two for each. Whatever
// becomes of one of them, nobody sees it after one that was written later. One that is lost is sent
// again after 200 ms, the first of a connection after a second, and each next time that takes twice
// as long.
func TestPieces(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		which int // of the messages is struck, from 0
		what  sim.Ruling
		times int
		want  []string
	}{
		{"nothing happens", 0, sim.Pass(), 1, []string{"2ms a a! b b! c c!"}},
		{"the first comes late", 0, sim.Deliver(10 * ms), 1, []string{"12ms a a! b b! c c!"}},
		{"the first comes twice", 0, sim.Twice(5 * ms), 1, []string{"2ms a a! b b! c c!"}},
		{"the second is lost", 1, sim.Lose(), 1, []string{"2ms a a!", "1.002s b b! c c!"}},
		{"all three are lost", 0, sim.Lose(), 3, []string{"1.002s a a! b b! c c!"}},
		{"all three are lost twice", 0, sim.Lose(), 6, []string{"3.002s a a! b b! c c!"}},
		{"an answer is lost", 5, sim.Lose(), 1, []string{"2ms a a!", "202ms b b! c c!"}},
		{"a push is lost", 6, sim.Lose(), 1, []string{"2ms a a! b", "202ms b! c c!"}},
		{"a push comes late", 6, sim.Deliver(10 * ms), 1, []string{"2ms a a! b", "12ms b! c c!"}},
		{"a push comes twice", 6, sim.Twice(10 * ms), 1, []string{"2ms a a! b b! c c!"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, c.want, together(play(t, sim.Config{Latency: sim.Every(ms)}, func(w *sim.World, d *diary) {
				db := w.Server("db", chatty)
				seen := 0
				w.AddRule("strikes", func(sim.Message) sim.Ruling {
					seen++
					if i := seen - 1 - c.which; i >= 0 && i < c.times {
						return c.what
					}
					return sim.Pass()
				})
				w.Go("c1", func(p *sim.Process) {
					conn := p.Dial(db)
					for _, piece := range []string{"a", "b", "c"} {
						require.NoError(t, p.Write(conn, piece))
					}
					read(p, conn, d, 5*time.Second)
				})
			})))
		})
	}
}

func TestResetOfTheClientsEndLetsItsPiecesArrive(t *testing.T) {
	t.Parallel()
	for want, reset := range map[int]func(*sim.World, string, string) int{0: (*sim.World).ResetConns, 1: (*sim.World).ResetClientEnds} {
		handler := &hangsUp{}
		got := play(t, sim.Config{Latency: sim.Every(10 * ms)}, func(w *sim.World, d *diary) {
			db := w.Server("db", handler)
			w.At(ms, func() { require.Equal(t, 1, reset(w, "c1", "db")) })
			w.Go("c1", func(p *sim.Process) {
				conn := p.Dial(db)
				require.NoError(t, p.Write(conn, "a"))
				p.Poll(conn.Readable, 100*ms)
				_, err := p.Read(conn)
				d.note("%v", errors.Unwrap(err))
				p.Sleep(100 * ms)
			})
		})
		require.Equal(t, want, handler.served)
		require.Equal(t, []string{[]string{"1ms connection refused", "1ms connection reset"}[want]}, got)
	}
}

// TestPiecesEnd: who reads learns that a connection has ended, though it asks nothing, where a
// kernel tells it; else with the next thing that it writes. c1 writes at 0 and at 100 ms.
func TestPiecesEnd(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		what func(w *sim.World, db *sim.Server)
		want string
	}{
		{"reset", func(w *sim.World, _ *sim.Server) { w.At(50*ms, func() { w.ResetConns("c1", "db") }) }, "50ms db: connection reset"},
		{"killed", func(w *sim.World, db *sim.Server) { w.At(50*ms, func() { db.Crash(false) }) }, "51ms db: connection reset"},
		{"killed at once", func(w *sim.World, db *sim.Server) { w.At(0, func() { db.Crash(false) }) }, "2ms db: connection refused"},
		{"without power for a moment", func(w *sim.World, db *sim.Server) {
			w.At(50*ms, func() { db.Crash(true) })
			w.At(60*ms, db.Start)
		}, "102ms db: connection reset"},
		// What c1 writes at 100 ms is lost, and what it sends again after 200 ms; not what it does after 400 ms more.
		{"without power", func(w *sim.World, db *sim.Server) {
			w.At(50*ms, func() { db.Crash(true) })
			w.At(500*ms, db.Start)
		}, "704ms db: connection reset"},
		{"closed", func(w *sim.World, db *sim.Server) { db.Handler().(*hangsUp).after = 20 * ms }, "22ms db: connection reset"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got := play(t, sim.Config{Latency: sim.Every(ms)}, func(w *sim.World, d *diary) {
				db := w.Server("db", &hangsUp{})
				c.what(w, db)
				w.Go("c1", func(p *sim.Process) {
					conn := p.Dial(db)
					require.NoError(t, p.Write(conn, "a"))
					if p.Poll(conn.Readable, 100*ms); !conn.Readable() {
						require.NoError(t, p.Write(conn, "b"))
					}
					read(p, conn, d, time.Second)
					require.ErrorIs(t, p.Write(conn, "c"), sim.ErrClosed)
				})
			})
			require.Equal(t, []string{c.want}, got)
		})
	}
}

// hangsUp answers nothing, and closes each connection after a while; 0 for never.
type hangsUp struct {
	after  time.Duration
	served int
}

func (h *hangsUp) Serve(s *sim.Server, r sim.Request) {
	h.served++
	if h.after > 0 {
		s.World().In(h.after, r.Conn().Close)
	}
}
