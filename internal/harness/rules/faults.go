package rules

import (
	"locksim/history"
	"locksim/internal/fault"
)

// isPause reports whether a recorded fault begins or ends a pause.
func isPause(e history.Event) bool { return fault.Recorded(e.Value).Kind == fault.KindPause }

// isSuspension reports whether a recorded fault stops a machine together with its monotonic clock.
func isSuspension(e history.Event) bool { return fault.Recorded(e.Value).Mode == fault.Suspend }

// affectsClock reports whether a recorded fault makes a clock jump or drift.
func affectsClock(e history.Event) bool { return fault.Recorded(e.Value).Kind.AffectsClock() }
