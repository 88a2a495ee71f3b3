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
func (t *Trace) orders(optional func(*Operation) bool) []Order {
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
	var all []Order
	for _, subset := range subsets {
		if all = permute(logins, subset, all); len(all) > maxOrders {
			return nil
		}
	}
	return all
}

func isLogin(o *Operation) bool { return o.Exchange != nil && o.Exchange.Login }

func firstChange(o *Operation) int {
	if len(o.changes) == 0 {
		return math.MaxInt32
	}
	return o.changes[0].request.Visible().Seq
}

// permute adds each order that begins with done, and in which every caller sends its requests in the order in which it has.
func permute(done, rest Order, all []Order) []Order {
	if len(rest) == 0 {
		return append(all, done)
	}
	for i, next := range rest {
		if !slices.ContainsFunc(rest, next.follows) && len(all) <= maxOrders {
			all = permute(append(slices.Clip(done), next), slices.Concat(rest[:i], rest[i+1:]), all)
		}
	}
	return all
}

// follows reports whether the caller of an operation has sent another before it.
func (o *Operation) follows(other *Operation) bool {
	return o.hasCallerOf(other) && o.Exchange != nil && other.Exchange.Sent.Before(o.Exchange.Sent)
}

func (o *Operation) hasCallerOf(other *Operation) bool {
	return o.Client() == other.Client() && (o.Exchange == nil || o.Exchange.Visitor == other.Exchange.Visitor)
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
