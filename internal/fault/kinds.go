package fault

import (
	"slices"
	"strings"
	"time"
)

// Kind is the first word of an action.
type Kind uint8

// The kinds, in the order of the manual.
const (
	// KindNone is whatever a schedule cannot express, such as a fault that a log only describes.
	KindNone Kind = iota
	KindPause
	KindKill
	KindClockStep
	KindClockRate
	KindRestart
	KindFailover
	KindTakeover
	KindFill
	KindDiskStall
	KindPartition
	KindCut
	KindDelay
	KindDrop
	KindDuplicate
	KindLoseReply
	KindReset
	KindSigterm
	KindErrorReply
)

// declaration is the syntax of a kind. The parser, its errors, the printer, the help and
// docs/reference/faults.md all follow from it.
type declaration struct {
	name     string
	operands []operand
	effect   string
}

var declarations = [...]declaration{
	KindPause: {
		name:     "pause",
		operands: []operand{target("MACHINE", "a machine such as c1"), pauseMode, duration("FOR", "14s")},
		effect:   "pause a machine, or some of its threads",
	},
	KindKill: {
		name:     "kill",
		operands: []operand{target("PROCESS", "a process such as c1")},
		effect:   "crash a process",
	},
	KindClockStep: {
		name:     "clock-step",
		operands: []operand{target("MACHINE", "a machine such as r3"), step},
		effect:   "make the wall clock jump",
	},
	KindClockRate: {
		name:     "clock-rate",
		operands: []operand{target("MACHINE", "a machine such as r3"), rate},
		effect:   "make the clocks drift from now on",
	},
	KindRestart: {
		name:     "restart",
		operands: []operand{target("SERVER", "a server such as r3"), crashMode, downtime},
		effect:   "crash a server, or shut PostgreSQL down, and restart it after FOR (wall: by its own wall clock)",
	},
	KindFailover: {
		name:     "failover",
		operands: []operand{pair("PRIMARY>REPLICA"), optionalDuration("AFTER")},
		effect:   "crash the primary and promote the replica, at once or AFTER a delay",
	},
	KindTakeover: {
		name:     "takeover",
		operands: []operand{pair("PRIMARY>REPLICA")},
		effect:   "promote the replica while the primary keeps serving (split brain)",
	},
	KindFill: {
		name:     "fill",
		operands: []operand{target("SERVER", "a server such as r3"), optionalDuration("FOR")},
		effect:   "fill the server's memory with other data",
	},
	KindDiskStall: {
		name:     "disk-stall",
		operands: []operand{target("SERVER", "a server such as r3"), duration("FOR", "30s")},
		effect:   "stall the disk, so that new writes stay in memory only",
	},
	KindPartition: {
		name:     "partition",
		operands: []operand{sides("|"), optionalDuration("FOR")},
		effect:   "partition the network in both directions",
	},
	KindCut: {
		name:     "cut",
		operands: []operand{sides(">"), optionalDuration("FOR")},
		effect:   "partition the network in one direction",
	},
	KindDelay: {
		name:     "delay",
		operands: []operand{pair("A>B"), duration("BY", "200ms")},
		effect:   "delay the next message from A to B",
	},
	KindDrop: {
		name:     "drop",
		operands: []operand{pair("A>B")},
		effect:   "drop the next message from A to B",
	},
	KindDuplicate: {
		name:     "duplicate",
		operands: []operand{pair("A>B"), optionalDuration("BY")},
		effect:   "deliver the next message from A to B a second time, BY later",
	},
	KindLoseReply: {
		name:     "lose-reply",
		operands: []operand{pair("SERVER>PROCESS")},
		effect:   "drop the next reply, after the server has executed the request",
	},
	KindReset: {
		name:     "reset",
		operands: []operand{target("PROCESS", "a process such as c1"), peer("SERVER", "a server such as db"), optionalMode(ClientEnd)},
		effect:   "reset the process's connections to the server (client: only at its end, so what a user program has sent still arrives)",
	},
	KindSigterm: {
		name:     "sigterm",
		operands: []operand{target("PROCESS", "a process such as c1"), optionalMode(AsPID1)},
		effect:   "send SIGTERM to a user program, as in a rolling deploy (pid1: no init process ends it)",
	},
	KindErrorReply: {
		name:     "error-reply",
		operands: []operand{pair("SERVER>PROCESS"), errorSpan},
		effect: "fail a user program's next request, or all during FOR " +
			"(Redis: BUSY, or LOADING; HTTP: 503, 500 or 403; SQL: out of memory, a timeout or a deadlock; alike: only those like the first)",
	},
}

// Kinds returns every kind but KindNone.
func Kinds() []Kind {
	kinds := make([]Kind, len(declarations)-1)
	for i := range kinds {
		kinds[i] = Kind(i + 1)
	}
	return kinds
}

func (k Kind) declaration() *declaration { return &declarations[k] }

func (d *declaration) requiresDuration() bool {
	return slices.ContainsFunc(d.operands, func(o operand) bool { return o.timing && !o.optional })
}

// String returns the kind's name in a schedule.
func (k Kind) String() string { return k.declaration().name }

// Usage returns the kind's syntax. Capitals stand for names and figures, and brackets enclose what may be omitted.
func (k Kind) Usage() string {
	words := []string{k.String()}
	for _, o := range k.declaration().operands {
		words = append(words, o.usage)
	}
	return strings.Join(words, " ")
}

// Effect says in a line what the kind does, in the terms of its Usage.
func (k Kind) Effect() string { return k.declaration().effect }

// AffectsClock reports whether the kind makes a clock jump or drift.
func (k Kind) AffectsClock() bool { return k == KindClockStep || k == KindClockRate }

// CrashesServer reports whether the kind ends a server's process, with its connections.
func (k Kind) CrashesServer() bool { return k == KindRestart || k == KindFailover }

// SplitsNetwork reports whether the kind is a partition, in one direction or both.
func (k Kind) SplitsNetwork() bool { return k == KindPartition || k == KindCut }

// Pause pauses a machine.
func Pause(machine string, mode Mode, duration time.Duration) Action {
	return Action{Kind: KindPause, Target: machine, Mode: mode, Duration: duration}
}

// Kill crashes a process.
func Kill(process string) Action { return Action{Kind: KindKill, Target: process} }

// ClockStep makes a wall clock jump ahead, or back if by is negative.
func ClockStep(machine string, by time.Duration) Action {
	return Action{Kind: KindClockStep, Target: machine, Duration: by}
}

// ClockRate makes a machine's clocks drift by ppb parts per billion.
func ClockRate(machine string, ppb int64) Action {
	return Action{Kind: KindClockRate, Target: machine, Rate: ppb}
}

// Restart crashes a server and restarts it after a downtime.
func Restart(server string, mode Mode, downtime time.Duration) Action {
	return Action{Kind: KindRestart, Target: server, Mode: mode, Duration: downtime}
}

// Failover crashes a primary and promotes a replica after a delay.
func Failover(primary, replica string, delay time.Duration) Action {
	return Action{Kind: KindFailover, Target: primary, Peer: replica, Duration: delay}
}

// Takeover promotes a replica while the primary keeps serving.
func Takeover(primary, replica string) Action {
	return Action{Kind: KindTakeover, Target: primary, Peer: replica}
}

// Fill exhausts a server's memory, for ever if the duration is zero.
func Fill(server string, duration time.Duration) Action {
	return Action{Kind: KindFill, Target: server, Duration: duration}
}

// Partition separates two sides, for ever if the duration is zero.
func Partition(a, b []string, duration time.Duration) Action {
	return Action{Kind: KindPartition, Target: strings.Join(a, ","), Peer: strings.Join(b, ","), Duration: duration}
}

// Isolate is a [Partition] with one machine on its first side.
func Isolate(machine string, from []string, duration time.Duration) Action {
	return Partition([]string{machine}, from, duration)
}

// Cut drops all messages from one machine to another, for ever if the duration is zero.
func Cut(from, to string, duration time.Duration) Action {
	return Action{Kind: KindCut, Target: from, Peer: to, Duration: duration}
}

// Delay delays the next message on a link.
func Delay(from, to string, by time.Duration) Action {
	return Action{Kind: KindDelay, Target: from, Peer: to, Duration: by}
}

// Drop loses the next message on a link.
func Drop(from, to string) Action { return Action{Kind: KindDrop, Target: from, Peer: to} }

// Reset resets a process's connections to a server.
func Reset(process, server string) Action {
	return Action{Kind: KindReset, Target: process, Peer: server}
}

// ResetClientEnd is [Reset] at the process's end only.
func ResetClientEnd(process, server string) Action {
	return Action{Kind: KindReset, Target: process, Peer: server, Mode: ClientEnd}
}

// Sigterm asks a user program to terminate.
func Sigterm(process string) Action { return Action{Kind: KindSigterm, Target: process} }

// SigtermAsPID1 is [Sigterm] for the main process of a container, which only a handler can end.
func SigtermAsPID1(process string) Action {
	return Action{Kind: KindSigterm, Target: process, Mode: AsPID1}
}

// ErrorReply fails a user program's requests for a duration, or only the next one if that is zero.
func ErrorReply(server, process string, duration time.Duration) Action {
	return Action{Kind: KindErrorReply, Target: server, Peer: process, Duration: duration}
}

// LoadingReply is [ErrorReply] with the error of a server that is starting, which client libraries
// retry. The duration must be positive.
func LoadingReply(server, process string, duration time.Duration) Action {
	return Action{Kind: KindErrorReply, Target: server, Peer: process, Duration: duration, Mode: Loading}
}

// ParticularReply is [ErrorReply] with the error that a mode stands for. The duration must be positive.
func ParticularReply(server, process string, duration time.Duration, mode Mode) Action {
	return Action{Kind: KindErrorReply, Target: server, Peer: process, Duration: duration, Mode: mode}
}
