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
	model, linearizable := m.model(), porcupine.CheckOperations
	if len(r.batches) > 1 {
		linearizable = checkOneOfMany
	}
	for ops := range r.operationsByLock() {
		switch {
		case linearizable(model, ops):
		case m.left < 0:
			return Unknown
		default:
			return Broken
		}
	}
	return r.undecided(Kept)
}

// checkOneOfMany checks the operations of one lock, sorted by call, in a history that may have a
// million locks. If none overlap, they have only one order, and applying the model to it is much
// cheaper than starting porcupine's search.
func checkOneOfMany(model porcupine.Model, ops []porcupine.Operation) bool {
	for i, o := range ops {
		if o.Return <= o.Call || i > 0 && ops[i-1].Return >= o.Call {
			return porcupine.CheckOperations(model, ops)
		}
	}
	state, legal := model.Init(), true
	for i := 0; legal && i < len(ops); i++ {
		legal, state = model.Step(state, ops[i].Input, nil)
	}
	return legal
}

// operationsByLock yields the normalised operations of each lock that has any, in porcupine's form.
func (r *Record) operationsByLock() iter.Seq[[]porcupine.Operation] {
	return func(yield func([]porcupine.Operation) bool) {
		for _, b := range r.batches {
			claims := make([]claim, 0, min(len(b.operations), batchSize))
			claims = slices.AppendSeq(claims, r.lease(b, true).claims(nil))
			slices.SortFunc(claims, func(a, b claim) int { return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.call, b.call)) })
			ops, first := make([]porcupine.Operation, len(claims)), 0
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

func (m *machine) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return state{loss: always, free: always, at: always} },
		Step: func(s, input, _ any) (bool, any) {
			if m.left--; m.left < 0 {
				return false, s
			}
			if c := input.(*claim); c.capacity > 0 {
				next, ok := s.(state).afterShared(c)
				m.left -= len(*next.shared) // Each holder costs time and memory.
				return ok, next
			}
			next, ok := s.(state).after(input.(*claim))
			return ok, next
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
