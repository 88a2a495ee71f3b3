package lockstep

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
)

func TestOnlyOneCopyExhaustsItsMemory(t *testing.T) {
	exhausted := 0
	x, _ := newStory(func([]time.Time) request {
		exhausted++
		return request{Op: "exhausted", Text: "2 GB"}
	}, true)
	b := x.newBracket(start{Name: "c1"}, guest.ReuseProven, 0, onlyDisplays)
	defer b.end()
	_, err := b.begin()
	require.NoError(t, err)
	require.Len(t, b.copies, 2)
	r, err := b.exchange(answer{Wall: 1})
	require.NoError(t, err)
	require.Equal(t, `exhausted "2 GB"`, r.String())
	require.Equal(t, 1, exhausted)
}
