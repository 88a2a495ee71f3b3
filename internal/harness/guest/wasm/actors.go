package wasm

import (
	"github.com/tetratelabs/wazero/api"

	"locksim/internal/harness/guest"
)

// actors follows the lineage of a process's goroutines.
type actors struct {
	lineage guest.Lineage
	// latest holds the last step that has led to where each goroutine is.
	latest map[uint64]*guest.Step
	// scheduled holds the step after which a function was passed to
	// time.AfterFunc, by the address of its closure.
	scheduled map[uint32]*guest.Step
}

func newActors() actors {
	return actors{latest: map[uint64]*guest.Step{}, scheduled: map[uint32]*guest.Step{}}
}

// takeStep gives a call the next step of its goroutine, if that is known.
func (a *actors) takeStep(from guest.Caller) guest.Caller {
	if from.Thread != 0 {
		from.Step = a.lineage.Add(a.latest[from.Thread])
		a.latest[from.Thread] = from.Step
	}
	return from
}

// noteStart lets a new goroutine follow its parent. One that a timer starts has none.
func (p *process) noteStart(_ api.Memory, a []uint64) uint32 {
	goroutine, parent, function := a[0], a[1], uint32(a[2])
	if parent == 0 {
		p.actors.latest[goroutine] = p.actors.scheduled[function]
	} else {
		p.actors.latest[goroutine] = p.actors.latest[parent]
	}
	return 0
}

func (p *process) noteTimer(_ api.Memory, a []uint64) uint32 {
	goroutine, function := a[0], uint32(a[1])
	p.actors.scheduled[function] = p.actors.latest[goroutine]
	return 0
}
