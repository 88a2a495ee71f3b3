package runner

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

// Contested returns the requests of a run's operations whose order can matter, as the servers have executed them: those for a
// lock, for data that some operation writes, or to an HTTP host.
func (r *Run) Contested() []*evidence.Request {
	if r.contested != nil {
		return r.contested
	}
	commits := map[*evidence.Request]bool{}
	for _, q := range r.Requests {
		commits[q.CommittedBy] = true
		matters := commits[q] || r.IsLockRequest(q) || !r.Spec.ReadsConstants(q) || q.Failed && q.Hold != nil
		if matters && q.Executed.Happened() && !q.Handshake && r.Trace().OperationOf(q) != nil {
			r.contested = append(r.contested, q)
		}
	}
	slices.SortFunc(r.contested, func(a, b *evidence.Request) int { return a.Executed.Seq - b.Executed.Seq })
	return r.contested
}

// Order is the same for two runs whose operations have sent the same contested requests in the same order, with the same kinds of
// result. Only the first of each kind counts, so that it does not matter how often a waiter has polled. It is the same on every machine.
func (r *Run) Order() uint64 {
	type kind struct {
		operation *outcome.Operation
		fate      string
	}
	sum, seen, numbers := fnv.New64a(), map[kind]bool{}, map[*outcome.Operation]int{}
	for _, q := range r.Contested() {
		k := kind{r.Trace().OperationOf(q), q.Fate()}
		if seen[k] {
			continue
		}
		seen[k], numbers[k.operation] = true, cmp.Or(numbers[k.operation], len(numbers)+1)
		sharesCopy := k.operation.Exchange != nil && k.operation.Exchange.Visitor > 0
		fmt.Fprintln(sum, numbers[k.operation], sharesCopy, q.Shape, strings.TrimPrefix(k.fate, q.Signature()))
	}
	return sum.Sum64()
}
