package outcome

import (
	"cmp"
	"slices"

	"locksim/internal/harness/evidence"
)

// Operation is one HTTP request to a service with the work that follows from it, one round of its timer, or else a whole process.
type Operation struct {
	Process *evidence.Process
	// Exchange is nil for a round or a whole process.
	Exchange *evidence.Exchange
	IsRound  bool
	// Requests holds what it has sent to the servers.
	Requests []*evidence.Request

	holds   []*evidence.Hold
	changes []*change
	// sharesProcess means that its process has handled another at the same time, so that some requests may be the other's.
	sharesProcess bool
}

// Client returns the name of its process.
func (o *Operation) Client() string { return o.Process.Name }

// Name is the same for the operations that are asked to do the same.
func (o *Operation) Name() string {
	if o.IsRound {
		return o.Process.Program + o.Requests[0].Signature()
	}
	if o.Exchange == nil {
		return o.Process.Program
	}
	return o.Process.Program + o.Exchange.Template
}

// Title is what a report calls it.
func (o *Operation) Title() string {
	if o.IsRound {
		return o.Client() + "'s timer"
	}
	if o.Exchange == nil {
		return cmp.Or(o.Process.Program, o.Client())
	}
	return o.Exchange.Text
}

// Ended returns when it has answered, or its round or process has ended.
func (o *Operation) Ended() evidence.Moment {
	if o.IsRound {
		return o.Requests[len(o.Requests)-1].Received
	}
	if o.Exchange == nil {
		return o.Process.Ended
	}
	return cmp.Or(o.Exchange.Answered, o.Process.Ended)
}

// Failed reports whether it has crashed, or has answered with an error of its own.
func (o *Operation) Failed() bool {
	if o.Exchange == nil || !o.Exchange.Answered.Happened() {
		return o.Process.Exit.Crashed
	}
	return o.Exchange.Failed()
}

// Holds returns the holds under which it has sent anything.
func (o *Operation) Holds() []*evidence.Hold { return o.holds }

// isLocked reports whether a request is sent by the holder of a lock, and not only by its process.
func isLocked(q *evidence.Request) bool {
	return q.Hold != nil && (len(q.Hold.Acquirers) == 0 || q.Hold.IsHeldBy(q.Caller))
}

// OperationOf returns the operation that has sent a request, or nil.
func (t *Trace) OperationOf(q *evidence.Request) *Operation { return t.owners[q] }

func (t *Trace) findOperations() {
	ofClient := map[string][]*Operation{}
	add := func(o *Operation) {
		t.Operations, ofClient[o.Client()] = append(t.Operations, o), append(ofClient[o.Client()], o)
	}
	for _, x := range t.log.Exchanges {
		i := slices.IndexFunc(t.log.Processes, func(p *evidence.Process) bool { return p.Name == x.Client })
		o := &Operation{Process: t.log.Processes[i], Exchange: x}
		if !t.spec.IsService(o.Process.Program) {
			continue
		}
		for _, earlier := range ofClient[x.Client] {
			if x.Sent.Before(earlier.Ended()) {
				o.sharesProcess, earlier.sharesProcess = true, true
			}
		}
		add(o)
	}
	for _, p := range t.log.Processes {
		if !t.spec.IsService(p.Program) {
			add(&Operation{Process: p})
		}
	}
	t.ofTimer = t.findRounds()
	fruitful := t.spec.fruitfulPolls(t.log)
	for _, q := range t.log.Requests {
		o, isOfTimer := t.ofTimer[q]
		if !isOfTimer {
			o = t.ownerOf(q, ofClient[q.Client], fruitful[q] || t.spec.IsRelayed(q))
		}
		if o != nil {
			o.Requests, t.owners[q] = append(o.Requests, q), o
			if isLocked(q) && !slices.Contains(o.holds, q.Hold) {
				o.holds = append(o.holds, q.Hold)
			}
		}
	}
	if len(t.spec.Whole)+len(t.ofTimer) > 0 {
		slices.SortStableFunc(t.Operations, func(a, b *Operation) int { return a.firstStep() - b.firstStep() })
	}
}

// ownerOf returns the operation that a request is listed with, given those of its process, or nil.
func (t *Trace) ownerOf(q *evidence.Request, ofProcess []*Operation, isOfRelay bool) *Operation {
	o := senderOf(q, ofProcess)
	switch {
	case isOfRelay && o == nil && len(t.Operations) > 0 && !t.Operations[0].IsRound && t.Operations[0].firstStep() < q.Executed.Seq:
		return cmp.Or(slices.Concat(ofProcess, t.Operations)...) // Its own copy has had no request yet.
	case isOfRelay || o == nil:
		return o
	case t.spec.InBackground(q), t.spec.IsSwept(q) && o.Ended().Before(q.Sent): // A handler may share code with the timer.
		return nil
	}
	return o
}

// senderOf returns the operation of a process that has most likely sent a request, or nil if none had begun.
func senderOf(q *evidence.Request, all []*Operation) *Operation {
	begun := keep(all, func(o *Operation) bool { return o.Exchange == nil || o.Exchange.Sent.Before(q.Sent) })
	if len(begun) <= 1 {
		return cmp.Or(begun...)
	}
	last := func(o *Operation) *evidence.Request { return o.Requests[len(o.Requests)-1] }
	// Each sign narrows the choice, unless it fits none.
	for _, sign := range []func(*Operation) bool{
		func(o *Operation) bool { return q.Sent.Before(o.Ended()) },
		func(o *Operation) bool { return o.Exchange.Status != 0 && o.Exchange.Responder.Continues(q.Caller) },
		func(o *Operation) bool {
			return len(o.Requests) > 0 && q.Caller.Continues(last(o).Caller) && isAnswered(last(o), q)
		},
		func(o *Operation) bool { return len(o.Requests) == 0 || isAnswered(last(o), q) },
	} {
		if fitting := keep(begun, sign); len(fitting) > 0 {
			begun = fitting
		}
	}
	return begun[len(begun)-1]
}

// isAnswered reports whether the sender of a request had stopped waiting for it when another was sent.
func isAnswered(q, next *evidence.Request) bool {
	return cmp.Or(q.Received, q.Abandoned).Before(next.Sent)
}

// keep returns the items that match.
func keep[T any](items []T, matches func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !matches(item) })
}

// sections numbers the parts of an operation that need not be atomic together. Each hold begins another, with the requests
// that lead up to it. A process also begins one with each job that it takes, and with each round of a loop that writes or locks.
// An attempt that fails and writes nothing belongs to its retry, which must not build on what that has read.
func (o *Operation) sections() map[*evidence.Request]int {
	numbers, current := map[*evidence.Request]int{}, 0
	var (
		// open holds those of the current section.
		open           []*evidence.Hold
		steps          = map[string]bool{}
		writes, hasJob bool
	)
	for _, q := range o.Requests {
		isOver := func(h *evidence.Hold) bool { return h.To.Before(q.Sent) }
		released := !slices.ContainsFunc(open, func(h *evidence.Hold) bool { return !isOver(h) })
		takes := takesItem(q)
		loops := o.Exchange == nil && (writes || len(open) > 0) && len(q.Effects) > 0 && (steps[Step(q)] && !q.Continues || takes)
		loops = loops || o.Exchange == nil && takes && hasJob // The job before may have come to nothing.
		hasJob = hasJob || takes
		if released && (len(open) > 0 && !slices.Contains(open, o.holds[len(o.holds)-1]) || loops) {
			if writes || !slices.ContainsFunc(open, o.retries) {
				current++
			}
			open, steps, writes = nil, map[string]bool{}, false
		}
		if isLocked(q) && !slices.Contains(open, q.Hold) {
			open = append(open, q.Hold)
		}
		if numbers[q] = current; len(q.Effects) > 0 {
			steps[Step(q)], writes = true, writes || q.WritesData()
		}
	}
	return numbers
}

// retries reports whether the work of a hold ends with an error, and the operation's next hold is of the same lock.
func (o *Operation) retries(h *evidence.Hold) bool {
	work := keep(o.Requests, func(q *evidence.Request) bool {
		abortsTransaction := q.Failed && q.Has(evidence.Remove)
		return q.Hold == h && (q.Failed || len(q.Effects) > 0) && (!h.Concerns(q) || abortsTransaction)
	})
	next := slices.IndexFunc(o.holds, func(later *evidence.Hold) bool { return !later.From.Before(h.To) && later != h })
	return len(work) > 0 && work[len(work)-1].Failed && next >= 0 && o.holds[next].Lock == h.Lock
}
