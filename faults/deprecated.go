package faults

import (
	"errors"
	"time"

	"locksim/clock"
	"locksim/internal/fault"
	"locksim/sim"
)

// Action is what a fault does. Its String is the text that a schedule uses.
//
// Deprecated: Write the fault as text and use [Parse].
type Action interface{ String() string }

// Anchor is when a fault is injected: at the time At or, if Process is set, at one of its steps.
//
// Deprecated: Write the fault as text and use [Parse].
type Anchor struct {
	At      time.Duration
	Process string
	Step    string
	Count   int
	After   bool
}

func (a Anchor) String() string { return fault.Anchor(a).String() }

// At returns the anchor at a time.
//
// Deprecated: Write the fault as text and use [Parse].
func At(instant time.Duration) Anchor { return Anchor{At: instant} }

// Before returns the anchor before a step.
//
// Deprecated: Write the fault as text and use [Parse].
func Before(process, step string, count int) Anchor {
	return Anchor{Process: process, Step: step, Count: count}
}

// After returns the anchor after a step.
//
// Deprecated: Write the fault as text and use [Parse].
func After(process, step string, count int) Anchor {
	return Anchor{Process: process, Step: step, Count: count, After: true}
}

// Pause pauses a machine.
//
// Deprecated: Write the fault as text and use [Parse].
type Pause struct {
	Machine string
	Kind    sim.Pause
	For     time.Duration
}

func (f Pause) String() string {
	return fault.Pause(f.Machine, fault.Mode(f.Kind.String()), f.For).String()
}

// KillProcess ends a process.
//
// Deprecated: Write the fault as text and use [Parse].
type KillProcess struct{ Process string }

func (f KillProcess) String() string { return fault.Kill(f.Process).String() }

// ClockStep makes a wall clock jump.
//
// Deprecated: Write the fault as text and use [Parse].
type ClockStep struct {
	Machine string
	By      time.Duration
}

func (f ClockStep) String() string { return fault.ClockStep(f.Machine, f.By).String() }

// ClockRate makes clocks drift.
//
// Deprecated: Write the fault as text and use [Parse].
type ClockRate struct {
	Machine string
	Rate    clock.Rate
}

func (f ClockRate) String() string { return fault.ClockRate(f.Machine, int64(f.Rate)).String() }

// Restart crashes a server for a while, measured on its own wall clock if Wall is set.
//
// Deprecated: Write the fault as text and use [Parse].
type Restart struct {
	Server string
	How    Crash
	For    time.Duration
	Wall   bool
}

func (f Restart) String() string {
	action := fault.Restart(f.Server, fault.Mode(f.How.String()), f.For)
	action.Wall = f.Wall
	return action.String()
}

// Failover kills a primary and promotes a replica.
//
// Deprecated: Write the fault as text and use [Parse].
type Failover struct {
	Primary, Replica string
	After            time.Duration
}

func (f Failover) String() string { return fault.Failover(f.Primary, f.Replica, f.After).String() }

// Fill exhausts the memory of a server.
//
// Deprecated: Write the fault as text and use [Parse].
type Fill struct {
	Server string
	For    time.Duration
}

func (f Fill) String() string { return fault.Fill(f.Server, f.For).String() }

// Reset resets the connections of a process to a server.
//
// Deprecated: Write the fault as text and use [Parse].
type Reset struct{ Process, Server string }

func (f Reset) String() string { return fault.Reset(f.Process, f.Server).String() }

// Partition separates two sides, or with OneWay blocks only A to B.
//
// Deprecated: Write the fault as text and use [Parse].
type Partition struct {
	A, B   []string
	OneWay bool
	For    time.Duration
}

func (f Partition) String() string {
	action := fault.Partition(f.A, f.B, f.For)
	if f.OneWay {
		action.Kind = fault.KindCut
	}
	return action.String()
}

// Message affects the next message between two machines.
//
// Deprecated: Write the fault as text and use [Parse].
type Message struct {
	What     MessageFault
	From, To string
	By       time.Duration
}

func (f Message) String() string {
	kinds := map[MessageFault]fault.Kind{
		Delay: fault.KindDelay, Drop: fault.KindDrop, Duplicate: fault.KindDuplicate, LoseReply: fault.KindLoseReply,
	}
	text := fault.Action{Kind: kinds[f.What], Target: f.From, Peer: f.To}.Head()
	if f.By != 0 { // The parser refuses it where the kind takes none.
		text += " " + f.By.String()
	}
	return text
}

// MessageFault is what happens to a message.
//
// Deprecated: Write the fault as text and use [Parse].
type MessageFault uint8

// The faults of a message.
//
// Deprecated: Write the fault as text and use [Parse].
const (
	Delay MessageFault = iota
	Drop
	Duplicate
	LoseReply
)

// MaxStep is the largest clock jump.
//
// Deprecated: [Parse] checks it.
const MaxStep = fault.MaxStep

// LineOf returns the line, from 1, of the fault with that index in a valid text, or 0.
//
// Deprecated: Use FitError.Line.
func LineOf(text string, index int) int {
	s, err := Parse(text)
	if err != nil || index < 0 || index >= len(s) {
		return 0
	}
	return s[index].parsed.Line
}

// String returns the name of the crash in a schedule.
func (c Crash) String() string {
	if c == PowerLoss {
		return string(fault.PowerLoss)
	}
	return string(fault.ProcessCrash)
}

// resolved returns a fault that was built from an Anchor and an Action as Parse would have made it.
func (f Fault) resolved() (Fault, error) {
	if f.Action == nil {
		return f, nil
	}
	typed, err := fault.Parse(f.String())
	if syntax, ok := errors.AsType[*fault.SyntaxError](err); ok {
		return f, errors.New(syntax.What())
	}
	return Fault{parsed: fault.Parsed{Fault: typed, Column: 1}}, err
}
