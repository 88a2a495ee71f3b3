package search

import (
	"cmp"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/sim"
	"locksim/trial"
)

// point is a place in a run where a fault can make another difference than at the one
// before.
type point struct {
	machine string // where; empty for the beginning of the run
	peer    string // it is a message on its way there
	anchor  fault.Anchor
	at      time.Duration
}

// inject returns the schedule with one action at the point.
func (p point) inject(action fault.Action) fault.Schedule { return fault.Schedule{p.anchor.Do(action)} }

// precedesWrite reports whether the holder is about to write at the point.
func (p point) precedesWrite() bool { return p.anchor.Process == "c1" && p.anchor.Step == "write" }

func earlier(a, b point) int { return cmp.Compare(a.at, b.at) }

// at is the point of a machine at an instant.
func at(machine string, instant time.Duration) point {
	return point{machine: machine, anchor: fault.At(instant), at: instant}
}

// later is the same point of a machine, by that much later.
func (p point) later(by time.Duration) point { return at(p.machine, p.at+by) }

// watcher takes down the points that a run passes.
type watcher struct {
	// quiet leaves out what servers tell each other all the time, and their timers.
	quiet bool
	// programs: the clients are some. Their runtime reads the clock all the time, and waits; a pause
	// there shows nothing that one at the next message does not show.
	programs bool
	points   []point

	steps map[string]int           // how often a process has passed a step
	named map[string]bool          // a process's last point only named what comes next
	last  map[string]time.Duration // when a server was reached last
}

func newWatcher(quiet bool, spec *trial.Spec) *watcher {
	return &watcher{quiet: quiet, programs: len(spec.Cast.Programs) > 0, points: []point{at("", 0)}, steps: map[string]int{}, named: map[string]bool{}, last: map[string]time.Duration{}}
}

// pass is told of each point by the world.
func (w *watcher) pass(p sim.Passed) {
	name := p.Machine.Name()
	if p.Process == "" {
		if before, ok := w.last[name]; ok && before == p.At || w.quiet && p.Quiet {
			return
		}
		w.last[name] = p.At
		// Before the server handles what came, and just after: then an answer stands that is
		// on no disk and no replica yet.
		w.points = append(w.points, at(name, p.At), at(name, p.At+time.Microsecond))
		return
	}
	if w.programs && (p.Step == "now" || p.Step == "sleep") {
		return
	}
	key := p.Process + "." + p.Step
	w.steps[key]++
	again := w.named[p.Process]
	w.named[p.Process] = p.Name
	if !again { // else nothing has happened since the name
		w.points = append(w.points, point{machine: name, anchor: fault.Before(p.Process, p.Step, w.steps[key]), at: p.At})
	}
}

// messages adds those that were under way in h for some time, and puts all in order.
func (w *watcher) messages(h *history.History) {
	last := map[string]time.Duration{}
	for i := range h.Events {
		e := &h.Events[i]
		link := e.Who + ">" + e.Peer
		if before, ok := last[link]; e.Kind != history.Send || ok && before == e.At || e.Until == e.At {
			continue
		}
		last[link] = e.At
		p := at(e.Who, e.At)
		p.peer = e.Peer
		w.points = append(w.points, p)
	}
	slices.SortStableFunc(w.points, earlier)
}
