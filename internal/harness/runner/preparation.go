package runner

import (
	"slices"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/trial"
)

// Collection says of a target that its raced requests are all that the user has, and no choice of those that conflict.
type Collection struct {
	// Unread holds the requests that its files have, and that cannot be sent.
	Unread []httpfile.Skipped
	// Empty names the variables with an empty value of each request after the prelude. It may be nil.
	Empty [][]string
}

// Preparation holds the positions of the requests that are sent before the operations of a run, such as a login and
// the creation of an order. Every caller uses their responses and cookies.
type Preparation struct {
	Shared []int `json:",omitempty"`
	// Again holds the last of them, if those are sent once more for the other callers. Then the first has an order of its own.
	Again []int `json:",omitempty"`
}

// Equal reports whether two preparations lead to the same state.
func (p Preparation) Equal(other Preparation) bool {
	return slices.Equal(p.Shared, other.Shared) && slices.Equal(p.Again, other.Again)
}

const (
	// PreparationTime is how long each of its two parts may take.
	PreparationTime = 3 * time.Second
	// PreparerBoot is how long after c1 the copy boots that gets those requests.
	PreparerBoot   = 1071 * time.Millisecond
	preparerClient = "preparation"
)

func (t *Target) addPreparation(spec *trial.Spec, c Case) {
	if len(c.Preparation.Shared) == 0 {
		return
	}
	p := t.Preparer
	p.Protocol, p.Interrupted = t.Program.Protocol, t.Program.Interrupted
	for visitor, positions := range [][]int{c.Preparation.Shared, c.Preparation.Again} {
		for _, position := range positions {
			p.Turns = append(p.Turns, process.Turn{Visitor: visitor, Position: position, Delay: time.Duration(visitor) * PreparationTime})
		}
	}
	boot := PreparerBoot
	if len(c.Boots) > 0 {
		boot += c.Boots[0]
	}
	addProgram(spec, preparerClient, boot, c.Lull.Timer.applyTo(preparerClient, withoutUnsent(p)))
}

// PreparationRequests returns those that the program has sent for the preparation of a run.
func (r *Run) PreparationRequests() []*evidence.Request {
	return slices.DeleteFunc(slices.Clone(r.SetupRequests), func(q *evidence.Request) bool { return q.Client != preparerClient })
}

// withoutUnsent blanks the requests that have no turn, so that the cost of a run does not grow with its collection.
func withoutUnsent(p process.Program) process.Program {
	sent := make([]string, len(p.Requests))
	copy(sent, p.Requests[:p.Prelude])
	for _, turn := range p.Turns {
		if turn.Position < len(sent) { // A saved run may have been edited.
			sent[turn.Position] = p.Requests[turn.Position]
		}
	}
	p.Requests = sent
	return p
}
