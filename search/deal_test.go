package search

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/models/redis"
)

// TestDeal: what a search comes to does not depend on who does its slices, and that is what the search
// in one piece finds: two faults together too.
func TestDeal(t *testing.T) {
	t.Parallel()
	spec := cast(redis.SetNX{}, "acquire; work 1s; write doc; release", "until 500ms; acquire every 500ms; write doc; release")
	restarts := Profile{"restarts", limitsByClass{experiment.Restart: 0}}
	o := Options{Together: 2, Random: 200}
	deal := func(which ...int) Report {
		r, err := Deal(t.Context(), spec, restarts, o, which, nil)
		require.NoError(t, err)
		return r
	}
	var all, odd, even []int
	for i := 1; i <= Slices; i++ {
		all = append(all, i)
		if i%2 == 0 {
			even = append(even, i)
		} else {
			odd = append(odd, i)
		}
	}
	whole := deal(all...)
	require.Equal(t, whole, Merge([]Report{deal(even...), deal(odd...)}))
	require.Equal(t, 2, whole.Complete)

	var err error
	o.Known, err = known(spec, restarts, nil)
	require.NoError(t, err)
	one, err := Search(spec, restarts, o)
	require.NoError(t, err)
	names := func(r Report) (list []string) {
		for _, f := range r.Finds {
			list = append(list, f.Break.String())
		}
		slices.Sort(list)
		return list
	}
	require.NotEmpty(t, names(one))
	require.Equal(t, names(one), names(whole))
}
