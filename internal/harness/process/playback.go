package process

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/simulator/database"
	"locksim/sim"
)

// playbackPath is the name of the built-in program that sends what a set-up program has sent. Each of
// its arguments is one write: "TIME CONNECTION ADDRESS BYTES". A saved run so needs no set-up program.
const playbackPath = ":playback"

// Playback returns the program that repeats what a set-up process of the last run in w has sent to
// simulated servers, and whether there is anything. A real database keeps its data by other means.
func Playback(w *sim.World, p *evidence.Process) (x Program, needed bool) {
	type timedWrite struct {
		evidence.Moment
		text string
	}
	var writes []timedWrite
	for i, c := range sim.PerRun[setupLog](w).conns {
		toSimulated := func(write *setupWrite) bool {
			return len(write.requests) > 0 && database.Find(w, write.requests[0].Server) == nil
		}
		if c.host.record != p || !slices.ContainsFunc(c.writes, toSimulated) {
			continue
		}
		for _, write := range c.writes {
			writes = append(writes, timedWrite{write.sent, fmt.Sprintf("%v %d %s %s", write.sent.At, i, c.address, write.data)})
		}
	}
	slices.SortFunc(writes, func(a, b timedWrite) int { return a.Seq - b.Seq })
	x = Program{Path: playbackPath, Runtime: playback{}}
	for _, write := range writes {
		x.Args = append(x.Args, write.text)
	}
	return x, len(writes) > 0
}

// playback is a [guest.Runtime]. It needs no replies, because the servers give the same as before.
type playback struct{}

func (playback) Sum() (sum [sha256.Size]byte) { return sum }
func (playback) Close() error                 { return nil }

func (playback) Run(h guest.Host) guest.Exit {
	sleepUntil := func(at time.Duration) {
		for h.Monotonic() < at {
			h.Wait(func() bool { return false }, at-h.Monotonic())
		}
	}
	conns := map[string]guest.Socket{}
	for _, argument := range h.Args() {
		fields := strings.SplitN(argument, " ", 4)
		at, err := time.ParseDuration(fields[0])
		if err != nil || len(fields) < 4 {
			return guest.Exit{Err: fmt.Errorf("arg=%.40q: want a time, a connection, an address and the bytes", argument)}
		}
		if sleepUntil(at); conns[fields[1]] == nil {
			conns[fields[1]] = h.Dial(fields[2])
		}
		if err := conns[fields[1]].Write([]byte(fields[3]), guest.Caller{}); err != nil {
			return guest.Exit{Err: fmt.Errorf("writing to %s: %w", fields[2], err)}
		}
	}
	sleepUntil(h.Monotonic() + time.Second/2) // The last write has to arrive before its connection ends.
	return guest.Exit{}
}
