package process

import (
	"time"

	"locksim/internal/base/timesheet"
	"locksim/internal/harness/guest"
	"locksim/sim"
)

// Trigger is what sets off the work of a process that has booted. A test that delays the trigger, and
// not the start, can use one boot for all its runs.
type Trigger string

// The triggers.
const (
	// AtStart means that nothing can be delayed but the start.
	AtStart Trigger = ""
	// OnRequest delays the first HTTP request.
	OnRequest Trigger = "request"
	// OnListen holds up the first call of listen, as a slow boot would, and with it the jobs that are scheduled afterwards.
	OnListen Trigger = "listen"
)

// Reuse implements [guest.Reusing].
func (h *host) Reuse() guest.Reuse {
	switch {
	case h.program.Afresh:
		return guest.ReuseNothing
	case h.program.Trigger != AtStart, h.program.Setup: // A set-up has only one start time too.
		return guest.ReuseBoot
	}
	return guest.ReuseProven
}

// Preload implements [guest.Preloading].
func (h *host) Preload() (list string, learn bool) {
	return h.program.Preload, h.program.Preload == "" && h.program.Trigger != AtStart
}

// Loaded implements [guest.Preloading].
func (h *host) Loaded(part string) { h.record.Loaded += part }

// untilDue returns how long a trigger is still delayed. It is 0 for any but the program's own.
func (h *host) untilDue(trigger Trigger) time.Duration {
	if h.program.Trigger != trigger {
		return 0
	}
	return max(0, h.program.Due-h.Monotonic())
}

// Computed implements [guest.Timing]. A service boots until its first request, and any other program until it sends one.
func (h *host) Computed(real time.Duration) {
	if !h.record.Visited && (len(h.program.Requests) > 0 || len(h.locks.requests) == 0) {
		sim.PerRun[timesheet.Sheet](h.p.World()).Add(timesheet.Boots, real)
	}
}
