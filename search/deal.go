package search

import (
	"context"
	"slices"

	"locksim/internal/experiment"
	"locksim/trial"
)

// Slices is how many pieces a search can be cut into. Each knows nothing of the others, so what they
// come to together is the same whether one machine does them or many.
const Slices = experiment.MaxShards

// mine tells whether that slice, from 0, is to be searched.
func (s *searcher) mine(slice int) bool { return s.Slice == 0 || s.Slice == slice+1 }

// Deal is [Worse] for some of the slices, on all processors. Told, unless nil, is called now and then
// with how much is done, from 0 to 1. When ctx is done it returns what it has by then, and its error.
func Deal(ctx context.Context, spec trial.Spec, p Profile, o Options, which []int, told func(done float64)) (Report, error) {
	o.Stopped = func() bool { return ctx.Err() != nil }
	var err error
	if o.Known, err = known(spec, p, o.Stopped); err != nil {
		return Report{}, err
	}
	parts, failed := make([]Report, len(which)), make([]error, len(which))
	work := &crew{ctx: ctx, told: told, share: 1}
	work.each(len(which), func(i int) {
		own := o
		own.Slice = which[i]
		parts[i], failed[i] = Search(spec, p, own)
	})
	for _, err := range failed {
		if err != nil {
			return Report{}, err
		}
	}
	whole := Merge(parts)
	if err := untried(&whole, p, o.Stopped); err != nil {
		return whole, err
	}
	return whole, ctx.Err()
}

// Merge is what slices of one search come to together: of each break the find that comes first.
func Merge(parts []Report) Report {
	var whole Report
	for i, p := range parts {
		whole.Runs += p.Runs
		whole.Coverage.merge(p.Coverage)
		whole.Dangers = max(whole.Dangers, p.Dangers)
		if whole.Complete = min(whole.Complete, p.Complete); i == 0 {
			whole.Complete = p.Complete
		}
		whole.Finds = append(whole.Finds, p.Finds...)
	}
	slices.SortStableFunc(whole.Finds, func(a, b Find) int { return slices.Compare(a.Place, b.Place) })
	var first []Find
	for _, f := range whole.Finds {
		if !slices.ContainsFunc(first, func(o Find) bool { return o.Break == f.Break }) {
			first = append(first, f)
		}
	}
	whole.Finds = first
	return whole
}
