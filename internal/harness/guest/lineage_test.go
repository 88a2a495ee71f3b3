package guest

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/testing/thorough"
)

func TestStepsFollowExactlyTheirAncestors(t *testing.T) {
	thorough.Check(t, func(t *rapid.T) {
		var lineage Lineage
		steps := []*Step{lineage.Add()}
		ancestors := map[*Step]map[*Step]bool{steps[0]: {steps[0]: true}}
		for range 20 {
			after := rapid.SliceOfN(rapid.SampledFrom(steps), 0, 3).Draw(t, "after")
			step := lineage.Add(after...)
			steps, ancestors[step] = append(steps, step), map[*Step]bool{step: true}
			for _, parent := range after {
				maps.Copy(ancestors[step], ancestors[parent])
			}
		}
		for _, later := range steps {
			for _, earlier := range steps {
				if later.Follows(earlier) != ancestors[later][earlier] {
					t.Fatalf("%v follows %v: got %t", later, earlier, later.Follows(earlier))
				}
			}
		}
	})
}

func TestStepsStaySmallAndKeepTheirAncestors(t *testing.T) {
	var lineage Lineage
	first := lineage.Add()
	loop, child := first, first
	for range 10 * maxStrands { // Each child takes over the loop's strand.
		child = lineage.Add(loop)
		loop = lineage.Add(loop)
	}
	require.LessOrEqual(t, len(loop.others), maxStrands)
	require.True(t, loop.Follows(first))
	require.False(t, loop.Follows(child))
}

func TestUnknownCallerContinuesItsProcess(t *testing.T) {
	var lineage Lineage
	known := Caller{Thread: 1, Step: lineage.Add()}
	require.True(t, Caller{}.Continues(known))
	require.True(t, known.Continues(Caller{}))
	require.False(t, Caller{Thread: 2}.Continues(known))
}
