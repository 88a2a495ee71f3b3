package check

import (
	"cmp"
	"iter"
	"slices"

	"github.com/anishathalye/porcupine"

	"locksim/history"
)

// Porcupine checks whether the lock operations of h are linearizable as a lease.
// It gives the lease specification to the porcupine checker as a sequential
// model. This confirms the sweep that [Verdict] uses, but is far slower: memory
// grows with the square of the operations on one lock.
//
// The budget is maxSteps model steps over all locks, not a timeout, so the result
// is deterministic: Kept, Broken, None (no lock was used), or Unknown (the budget
// ran out, or the run hit its event limit).
func Porcupine(h *history.History, maxSteps int) Status { return Read(h).Porcupine(maxSteps) }

// Porcupine is [Porcupine] for a history that has been read. It needs exclusive use of r.
func (r *Record) Porcupine(maxSteps int) Status {
	if !r.promises() {
		return None
	}
	m := machine{left: maxSteps}
	model := m.model()
	for ops := range r.operationsByLock() {
		var linearizable bool
		// A long history may have a million locks, and starting porcupine's search for each is slow.
		if len(r.batches) > 1 && isSequential(ops) {
			linearizable = m.accepts(ops)
		} else {
			linearizable = porcupine.CheckOperations(model, ops)
		}
		switch {
		case linearizable:
		case m.left < 0:
			return Unknown
		default:
			return Broken
		}
	}
	return r.undecided(Kept)
}

// Size returns the number of completed operations that were not refused, over all locks and on the
// busiest one. The time and memory of [Record.Porcupine] depend on them.
func (r *Record) Size() (total, busiest int) {
	perLock := make([]int32, len(r.locks))
	for _, o := range r.operations {
		if o.ret != none && o.outcome != history.Refused {
			perLock[o.lock]++
			total, busiest = total+1, max(busiest, int(perLock[o.lock]))
		}
	}
	return total, busiest
}

// isSequential reports whether operations that are sorted by call have only one possible order.
func isSequential(ops []porcupine.Operation) bool {
	for i, o := range ops {
		if o.Return <= o.Call || i > 0 && ops[i-1].Return >= o.Call {
			return false
		}
	}
	return true
}

// operationsByLock yields the normalised operations of each lock that has any, in porcupine's form.
// They and their claims are valid until the next are yielded.
func (r *Record) operationsByLock() iter.Seq[[]porcupine.Operation] {
	return func(yield func([]porcupine.Operation) bool) {
		var claims []claim
		var ops []porcupine.Operation
		for _, b := range r.batches {
			claims = slices.AppendSeq(claims[:0], r.lease(b, true).claims(nil))
			slices.SortFunc(claims, func(a, b claim) int { return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.call, b.call)) })
			ops = zeroed(ops, len(claims))
			first := 0
			for i := range claims {
				c := &claims[i]
				ops[i] = porcupine.Operation{Input: c, Call: int64(c.call), Return: int64(c.ret)}
				if i+1 < len(claims) && claims[i+1].lock == c.lock {
					continue
				}
				if !yield(ops[first : i+1]) {
					return
				}
				first = i + 1
			}
		}
	}
}

// machine is the lease specification as a sequential machine.
type machine struct {
	left int // steps still allowed
}

// state is the lock between two operations.
type state struct {
	holder *grant // nil for none
	left   int32  // the holder's confirmed operations still to come: it cannot be lost before them
	loss   pos
	free   pos
	at     pos // the least position that can have been reached
	token  int64
	// shared takes the place of holder, left, loss and free on a shared lock.
	shared *sharedHolders
}

var initialState = state{loss: always, free: always, at: always}

// step applies one claim, and charges it to the budget.
func (m *machine) step(s state, c *claim) (next state, legal bool) {
	if m.left--; m.left < 0 {
		return s, false
	}
	if c.capacity == 0 {
		return s.after(c)
	}
	next, legal = s.afterShared(c)
	m.left -= len(*next.shared) // Each holder costs time and memory.
	return next, legal
}

// accepts reports whether ops are legal in the given order.
func (m *machine) accepts(ops []porcupine.Operation) bool {
	s, legal := initialState, true
	for i := 0; legal && i < len(ops); i++ {
		s, legal = m.step(s, ops[i].Input.(*claim))
	}
	return legal
}

func (m *machine) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return initialState },
		Step: func(s, input, _ any) (bool, any) {
			next, legal := m.step(s.(state), input.(*claim))
			return legal, next
		},
		Equal: func(a, b any) bool { return a.(state).equal(b.(state)) },
		Hash:  func(s any) uint64 { return s.(state).hash() },
	}
}

// after is the state after c, and whether c is legal in s:
//
//	granted   nobody's confirmed operation is still to come, the last promise and
//	          its lock-delay are over before the return, the token is greater
//	extended  this grant is the holder; its promise is replaced
//	released  this grant is the holder; free, without a delay
//	heldBy    this grant is the holder
//	notHeld   this grant is not the holder, or its promise is over before the
//	          return and no confirmed operation is to come: free, after the delay
//	nobody    the same, of whoever is the holder
func (s state) after(c *claim) (state, bool) {
	s.at = max(s.at, c.call)
	switch c.act {
	case granted:
		s.at = max(s.at, s.free)
		if s.left > 0 || c.token != 0 && c.token <= s.token {
			return s, false
		}
		s.holder, s.left, s.loss, s.free = c.grant, c.left, c.loss, c.free
		s.token = max(s.token, c.token)
	case extended, released, heldBy:
		if s.holder != c.grant {
			return s, false
		}
		s.left--
		if c.act == extended {
			s.loss, s.free = c.loss, c.free
		} else if c.act == released {
			s.holder, s.loss, s.free = nil, always, always
		}
	case notHeld:
		if s.holder == c.grant && !s.lose() {
			return s, false
		}
	case nobody:
		if !s.lose() {
			return s, false
		}
	}
	return s.canonical(), s.at < c.ret
}

// lose lets the holder's promise pass, and reports whether it may be lost.
func (s *state) lose() bool {
	if s.left > 0 {
		return false
	}
	s.at = max(s.at, s.loss)
	s.holder, s.loss = nil, always
	return true
}

// canonical makes states equal that no later operation can tell apart.
func (s state) canonical() state {
	if s.loss <= s.at {
		s.loss = always
	}
	if s.free <= s.at {
		s.free = always
	}
	return s
}

func (s state) hash() uint64 {
	holder := uint64(0)
	if s.holder != nil {
		holder = uint64(s.holder.number) + 1
	}
	h := holder*0x9e3779b97f4a7c15 ^ uint64(s.at)*0xbf58476d1ce4e5b9 ^
		uint64(s.free)*0x94d049bb133111eb ^ uint64(s.token)*0xd6e8feb86659fd93
	return h ^ h>>29
}
