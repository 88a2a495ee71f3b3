// Package modelcheck draws small concurrent programs, and decides whether they are serializable by trying every interleaving.
// It imports nothing of locksim, so its answers can check the planner and the judge.
package modelcheck

import (
	"fmt"
	"slices"
)

// Kind is what a step does.
type Kind string

// These steps go to the store. A caller remembers the last value that it has seen of each cell.
const (
	Read Kind = "read"
	// Write stores the remembered value of From, plus N.
	Write Kind = "write"
	// Set stores N.
	Set    Kind = "set"
	Delete Kind = "delete"
	// Add adds N in the store, and returns the sum.
	Add Kind = "add"
	// Swap adds N to the remembered value, and fails if the cell has another.
	Swap Kind = "swap"
	// Append adds the remembered value to a list without an order, and Post is an external effect.
	Append Kind = "append"
	Post   Kind = "post"
	// Acquire and Release have a lock in the place of a cell.
	Acquire Kind = "acquire"
	Release Kind = "release"
)

// These steps fail unless the remembered value, or the sum of both, compares so with N.
const (
	Above    Kind = "above"
	Below    Kind = "below"
	SumAbove Kind = "sum-above"
)

// End closes a branch, and the operation with it.
const End Kind = "end"

// Reaction is what a caller does when a step fails.
type Reaction string

// The reactions.
const (
	// Refuse releases its locks, and ends the operation.
	Refuse Reaction = ""
	// Retry repeats an acquire, or else goes back to the last read of the cell.
	Retry  Reaction = "retry"
	Ignore Reaction = "ignore"
	// Branch goes on after the next End.
	Branch Reaction = "branch"
)

// Step is one line of an operation.
type Step struct {
	Kind          Kind
	Cell, From, N int
	Else          Reaction
}

func (s Step) String() string {
	switch s.Kind {
	case Read, Delete, Append, Post, Acquire, Release:
		return fmt.Sprintf("%s(%d)%s", s.Kind, s.Cell, s.Else)
	case End:
		return "|"
	case Write:
		return fmt.Sprintf("%s(%d,r%d%+d)", s.Kind, s.Cell, s.From, s.N)
	}
	return fmt.Sprintf("%s(%d,%d)%s", s.Kind, s.Cell, s.N, s.Else)
}

// Operation is what one caller asks for.
type Operation []Step

// Cells holds a number for each of the two cells. A cell that begins with 0 does not exist yet.
type Cells [2]int

// Program is some operations, any of which may run at once, and their first data.
type Program struct {
	Operations []Operation
	Data       Cells
}

// Request is a step for the store, with its line in the operation and the values that its caller remembers.
type Request struct {
	Step
	Line int
	Seen Cells
}

// Store executes a request atomically. The value counts only for a Read and an Add.
type Store func(Request) (value int, ok bool)

// Run does an operation, and reports whether it has succeeded.
func (o Operation) Run(store Store) bool {
	var c caller
	for !c.done {
		c.advance(o, store)
	}
	return !c.refused
}

// caller is how far an operation has come.
type caller struct {
	line          int
	seen          Cells
	holds         [2]bool
	refused, done bool
}

// advance takes one step.
func (c *caller) advance(o Operation, store Store) {
	s := o[c.line]
	skips := c.refused && (s.Kind != Release || !c.holds[s.Cell])
	switch {
	case s.Kind == End:
		c.line = len(o) - 1
	case skips || c.take(s, store) || s.Else == Ignore:
	case s.Else == Refuse:
		c.refused = true
	case s.Else == Branch:
		c.line += slices.Index(o[c.line:], Step{Kind: End})
	default:
		for s.Kind != Acquire && (o[c.line].Kind != Read || o[c.line].Cell != s.Cell) {
			c.line--
		}
		return
	}
	c.line++
	if c.line == len(o) {
		c.done, c.seen = true, Cells{}
	}
}

func (c *caller) take(s Step, store Store) bool {
	switch s.Kind {
	case Above:
		return c.seen[s.Cell] > s.N
	case Below:
		return c.seen[s.Cell] < s.N
	case SumAbove:
		return c.seen[0]+c.seen[1] > s.N
	}
	value, ok := store(Request{s, c.line, c.seen})
	switch s.Kind {
	case Read, Add:
		c.seen[s.Cell] = value
	case Acquire, Release:
		c.holds[s.Cell] = ok && s.Kind == Acquire
	}
	return ok
}
