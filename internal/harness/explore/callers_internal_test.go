package explore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
)

func TestUncomparedRaceDoesNotClearVariedCallers(t *testing.T) {
	require.True(t, leavesRaceOpen(unresolvedGap(experiment.Contention)))
	require.False(t, leavesRaceOpen(unresolvedGap(experiment.Kill)))
}
