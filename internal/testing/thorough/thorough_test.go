package thorough_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
)

func TestDraws(t *testing.T) {
	t.Setenv("LOCKSIM_PINNED", "")
	require.Equal(t, []int{1, 10}, []int{thorough.Draws(7), thorough.Draws(100)})
	t.Setenv("LOCKSIM_PINNED", "1")
	require.Equal(t, []int{7, 100}, []int{thorough.Draws(7), thorough.Draws(100)})
}
