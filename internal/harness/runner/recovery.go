package runner

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/judge"
)

// Recovery continues a case until its faults have healed and its leases have run out. Then the copy that
// was hit has a window to itself, and shares a second one with a newcomer; see [judge.Watch].
type Recovery struct {
	// Survivor and Newcomer are the indexes of those copies. Without a newcomer it is absent, and the case has its own horizon.
	Survivor, Newcomer int
	// Copies is the number of those that the faults have met.
	Copies int
	// Healed is when the faults are over.
	Healed time.Duration
	// From is when the first window begins, and Alone and Shared are the lengths of the two.
	From, Alone, Shared time.Duration
	// Lead is the time from a client's start to its first request, or to the start of its process.
	Lead time.Duration
	// Endless means that the copies never finish, so that all but the survivor are stopped when the faults have healed.
	Endless bool `json:",omitempty"`
	// Terminated means that the survivor is stopped too, since it has got SIGTERM.
	Terminated bool `json:",omitempty"`
	// Standby means that the survivor has only waited, while c1 had the lock. Its control has no c1.
	Standby bool `json:",omitempty"`
	// Revisits means that a copy works only on request, and gets one in its window.
	Revisits bool `json:",omitempty"`
	// Controlled means that the judge gets a control to compare the run with.
	Controlled bool `json:",omitempty"`
}

// Watch returns the windows of a case, or nil if it has none.
func (c Case) Watch() *judge.Watch {
	a := c.Aftermath
	if a == nil {
		return nil
	}
	arrival := a.From + a.Alone
	w := &judge.Watch{Healed: a.Healed, Survivor: ClientName(a.Survivor), Newcomer: ClientName(a.Newcomer),
		Alone: judge.Window{From: a.From, To: arrival}, Shared: judge.Window{From: arrival, To: arrival + a.Shared}}
	w.Standby = a.Standby
	if c.Restart {
		w.Survivor = Restarted
	}
	return w
}

// staged returns a case with its aftermath among its faults and clients.
func (c Case) staged() Case {
	a := c.Aftermath
	if a == nil {
		return c
	}
	for i := range min(a.Copies, len(c.Starts)) {
		if isSurvivor := i == a.Survivor; c.Starts[i] != Absent && (isSurvivor && a.Terminated || !isSurvivor && a.Endless) {
			c = c.At(a.Healed, fault.Kill(ClientName(i)))
		}
	}
	if a.Newcomer == Absent {
		return c
	}
	shared := c.Watch().Shared
	if a.Newcomer >= len(c.Starts) {
		dropped := slices.Repeat([]time.Duration{Absent}, a.Newcomer-len(c.Starts))
		c.Starts = slices.Concat(c.Starts, dropped, []time.Duration{shared.From - a.Lead})
		c.Aftermath = new(*a)
		c.Aftermath.Newcomer = Absent // It needs no second request.
	}
	c.Horizon = shared.To
	return c
}

// poolSize is the most connections that a usual pool has. After a fault, each may fail one request.
const poolSize = 10

// revisits returns when a client of a staged case gets its requests again. A survivor with time to spare gets several.
func (c Case) revisits(client string) (times []time.Duration) {
	switch a, w := c.Aftermath, c.Watch(); {
	case a == nil || !a.Revisits:
	case client == w.Newcomer:
		times = append(times, w.Shared.From)
	case client == w.Survivor && a.Alone > 0:
		spare := a.Alone - a.Shared
		for i := time.Duration(0); i < poolSize && spare > 0; i++ {
			times = append(times, a.From+i*spare/poolSize)
		}
		times = append(times, a.From+spare)
	}
	return times
}

// WithRecovery returns the case with a change to its aftermath.
func (c Case) WithRecovery(change func(*Recovery)) Case {
	c.Aftermath = new(*c.Aftermath)
	change(c.Aftermath)
	return c
}

// recoveryControl returns a case without its faults, and without patience. If the survivor gets no window, what is
// under suspicion is that it lives, so the control stops it.
func (c Case) recoveryControl() Case {
	c.Faults, c.Restart = nil, false
	if c.Aftermath.Standby {
		c.Starts = slices.Concat([]time.Duration{Absent}, c.Starts[1:])
	}
	return c.WithRecovery(func(a *Recovery) { a.Alone, a.Terminated = min(a.Alone, a.Shared), a.Alone == 0 })
}
