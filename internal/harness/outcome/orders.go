package outcome

import (
	"math"
	"slices"
)

// Order is some operations of a run, one after the other.
type Order []*Operation

// maxOrders bounds the serial runs that one run is compared with. It is enough for four operations.
const maxOrders = 32

// orders returns the serial orders that a run may be equivalent to, the likeliest first. Each has all operations but some
// that may be left out. It returns none if there are too many.
func (c *comparison) orders(optional func(*Operation) bool) []Order {
	all := c.ordersKeeping((*Operation).follows, optional)
	if all == nil && !slices.ContainsFunc(c.Operations, c.disturbed) { // One that retries can span many rivals in a row.
		return c.ordersKeeping(func(o, other *Operation) bool { return o.follows(other) || o.repeats(other) }, optional)
	}
	return all
}

// ordersKeeping is [comparison.orders] for one relation that they all keep.
func (t *Trace) ordersKeeping(follows func(o, other *Operation) bool, optional func(*Operation) bool) []Order {
	likeliest := slices.Clone(t.Operations)
	slices.SortStableFunc(likeliest, func(a, b *Operation) int { return firstChange(a) - firstChange(b) })
	// A login comes first, and what has sent nothing can make no difference.
	logins := keep(t.Operations, isLogin)
	likeliest = keep(likeliest, func(o *Operation) bool { return !isLogin(o) && (len(o.Requests) > 0 || t.spec.claimsSuccess(o)) })
	subsets := []Order{likeliest}
	for _, o := range keep(likeliest, optional) {
		for _, subset := range subsets {
			subsets = append(subsets, keep(subset, func(other *Operation) bool { return other != o }))
		}
		if len(subsets) > maxOrders {
			return nil
		}
	}
	var all, others []Order
	rounds := roundsOf(likeliest)
	isLater := func(o, other *Operation) bool { return rounds[other] < rounds[o] || follows(o, other) }
	for _, subset := range subsets {
		permutations := permute(isLater, logins, subset, nil)
		all, others = append(all, permutations[0]), append(others, permutations[1:]...)
		if len(all)+len(others) > maxOrders {
			return nil
		}
	}
	return append(all, others...)
}

// rounds numbers the stretches of a run between the moments at which no operation is under way. A serial order
// keeps those apart, as a linearization does: nothing in a later one can have caused what an earlier one has done.
type rounds map[*Operation]int

func roundsOf(operations []*Operation) rounds {
	numbers, current, busyUntil := rounds{}, 0, 0
	for _, o := range slices.SortedFunc(slices.Values(operations), func(a, b *Operation) int { return a.firstStep() - b.firstStep() }) {
		if o.firstStep() > busyUntil {
			current++
		}
		numbers[o], busyUntil = current, max(busyUntil, o.lastStep())
	}
	return numbers
}

// firstStep and lastStep return positions in the order of a run's moments.
func (o *Operation) firstStep() int {
	if o.Exchange != nil {
		return o.Exchange.Sent.Seq
	}
	if len(o.Requests) > 0 {
		return o.Requests[0].Sent.Seq
	}
	return 0
}

func (o *Operation) lastStep() int {
	last := max(o.firstStep(), o.Ended().Seq)
	for _, q := range o.Requests {
		if q.Farewell && len(q.Effects) == 0 { // A pool closes an idle connection long after the request that has opened it.
			continue
		}
		last = max(last, q.Sent.Seq, q.Executed.Seq, q.Visible().Seq) // A request may arrive after its sender's death.
	}
	return last
}

func (o *Operation) overlaps(other *Operation) bool {
	return other != o && o.firstStep() < other.lastStep() && other.firstStep() < o.lastStep()
}

func isLogin(o *Operation) bool { return o.Exchange != nil && o.Exchange.Login }

func firstChange(o *Operation) int {
	if len(o.changes) == 0 {
		return math.MaxInt32
	}
	return o.changes[0].request.Visible().Seq
}

// permute adds each order that begins with done, and has no operation before one that it follows.
func permute(follows func(o, other *Operation) bool, done, rest Order, all []Order) []Order {
	if len(rest) == 0 {
		return append(all, done)
	}
	for i, next := range rest {
		isEarlier := func(other *Operation) bool { return follows(next, other) }
		if !slices.ContainsFunc(rest, isEarlier) && len(all) <= maxOrders {
			all = permute(follows, append(slices.Clip(done), next), slices.Concat(rest[:i], rest[i+1:]), all)
		}
	}
	return all
}

// follows reports whether the caller of an operation has sent another before it.
func (o *Operation) follows(other *Operation) bool {
	return o.hasCallerOf(other) && o.Exchange != nil && other.Exchange.Sent.Before(o.Exchange.Sent)
}

// repeats reports whether an operation begins after the end of another that was asked to do the same.
func (o *Operation) repeats(other *Operation) bool {
	return o.Name() == other.Name() && other.lastStep() < o.firstStep()
}

func (o *Operation) hasCallerOf(other *Operation) bool {
	return o.Client() == other.Client() && o.IsRound == other.IsRound && (o.Exchange == nil || o.Exchange.Visitor == other.Exchange.Visitor)
}

// counterparts returns for each operation of an order the one that stands for it in a serial run, or nil if one is missing.
func (order Order) counterparts(serial *Trace) map[*Operation]*Operation {
	found, rest := map[*Operation]*Operation{}, slices.Clone(serial.Operations)
	for _, o := range order {
		i := slices.IndexFunc(rest, func(other *Operation) bool { return o.hasCallerOf(other) && o.Name() == other.Name() })
		if i < 0 {
			return nil
		}
		found[o] = rest[i]
		rest = slices.Delete(rest, i, i+1)
	}
	return found
}
