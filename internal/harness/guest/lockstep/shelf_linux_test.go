package lockstep

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestShelfKeepsTheEndOfABootWhileRunsResumeBehindIt(t *testing.T) {
	s := shelf{limit: 4, kept: map[*turn]*snapshot{}}
	add := func(earlier *snapshot, cost time.Duration) *turn {
		at := &turn{}
		s.add(at, &snapshot{earlier: earlier, cost: cost})
		return at
	}
	var booted *turn
	for range 20 {
		booted = add(s.kept[booted], time.Second/4)
	}
	atWork := add(s.use(booted), time.Second/4)
	for range 200 {
		add(s.use(atWork), time.Second/10)
	}
	require.NotNil(t, s.kept[booted])
	require.Equal(t, 5*time.Second, s.kept[booted].cost, "it stands for the whole boot")
}
