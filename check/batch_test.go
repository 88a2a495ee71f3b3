package check_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	. "locksim/check"
)

// Long histories are checked in batches of locks, and both checkers use one record in turn.
// Neither may change an answer.
func TestBatchesAgreeWithTheOracle(t *testing.T) {
	var o oracle
	random := rand.New(rand.NewPCG(3, 4))
	batched := map[bool]int{}
	for range 5000 {
		deeds, delay, h, kept := tale(random, &o)
		if !acquired(deeds) {
			continue
		}
		record, batches := ReadInBatches(h)
		require.Equal(t, Verdict(h), record.Verdict(), show(deeds, delay))
		require.Equal(t, kept, record.Porcupine(steps) == Kept, show(deeds, delay))
		if batches > 1 {
			batched[kept]++
		}
	}
	require.Greater(t, batched[true], 50, "linearizable histories with several batches")
	require.Greater(t, batched[false], 50, "other histories with several batches")
}
