package faults

import (
	"locksim/clock"
	"locksim/history"
	"locksim/internal/fault"
	"locksim/sim"
)

var pauses = map[fault.Mode]sim.Pause{
	fault.GC: sim.GC, fault.EventLoop: sim.Loop, fault.MainThread: sim.Thread, fault.OtherThreads: sim.Others, fault.Suspend: sim.Suspend,
}

// pause stops a machine, or threads of a process, for a while.
func pause(x hit) {
	name, kind := x.Target, pauses[x.Mode]
	m := x.Machine(name)
	if m.Dead() {
		x.fault(name, "", "had ended before")
		return
	}
	if kind == sim.Others && m.Threads() < 2 {
		x.fault(name, "", "had no other thread")
		return
	}
	why := "paused (" + kind.String() + ")"
	x.fault(name, "", why)
	// The end is noted just before the machine goes on; not when it died meanwhile.
	x.In(x.Duration, func() {
		switch n := m.Pauses(); {
		case m.Dead() || n == 0:
		case n == 1:
			x.heal(name, "", why)
		default:
			x.heal(name, "", "still paused")
		}
	})
	m.Pause(kind, x.Duration)
}

// kill ends a process.
func kill(x hit) {
	name := x.Target
	m := x.Machine(name)
	if m.Dead() {
		x.fault(name, "", "had ended before")
		return
	}
	x.fault(name, "", "killed")
	x.Record(history.Event{Kind: history.End, Who: name, Why: history.DoubtDeath})
	m.Kill()
}

// stepClock moves a machine's wall clock.
func stepClock(x hit) {
	x.fault(x.Target, "", "stepped "+fault.FormatStep(x.Duration))
	x.Machine(x.Target).StepClock(x.Duration)
}

// setRate lets a machine's clocks run fast or slow.
func setRate(x hit) {
	x.fault(x.Target, "", "ran at "+fault.FormatRate(x.Rate))
	x.Machine(x.Target).SetClockRate(clock.Rate(x.Rate))
}
