package process

import (
	"slices"
	"time"

	"locksim/sim"
)

// RestartDelay is the time from the end of a process to the start of the one that replaces it.
const RestartDelay = time.Second

// supervisor starts the processes with [Options.Replaces], as Kubernetes or systemd would. Each is a
// client of its own, so the evidence tells it from its former life, although the program cannot.
type supervisor struct {
	ended   []string
	waiting []*sim.Process
}

// awaitEnd holds up a process until it is time to replace a client.
func (s *supervisor) awaitEnd(p *sim.Process, client string) {
	s.waiting = append(s.waiting, p)
	hasEnded := func() bool { return slices.Contains(s.ended, client) }
	for !hasEnded() { // The end of any other client interrupts the wait too.
		p.Poll(hasEnded, -1)
	}
	s.waiting = slices.DeleteFunc(s.waiting, func(other *sim.Process) bool { return other == p })
	p.Sleep(RestartDelay)
}

func (s *supervisor) noteEnd(client string) {
	s.ended = append(s.ended, client)
	for _, p := range s.waiting {
		p.Interrupt()
	}
}

// asGuestSeesIt is a host whose name is its host name.
type asGuestSeesIt struct{ *host }

func (h asGuestSeesIt) Name() string { return h.hostname }

// IsRestart implements guest.Restarting.
func (h asGuestSeesIt) IsRestart() bool { return h.program.Replaces != "" }
