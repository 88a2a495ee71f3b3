package mysql

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/sqldb/stepped"
)

// scripted is a thread whose turns a function decides.
type scripted struct {
	stepped.Backend
	turn func() stepped.Turn
}

func (scripted) Send([]byte) {}

func (s scripted) Run(_, _ time.Duration) (stepped.Turn, error) { return s.turn(), nil }

func TestThreadGetsTurnsWhileItHoldsUpTheObserver(t *testing.T) {
	const ok = "\x07\x00\x00\x01\x00\x00\x00\x02\x00\x00\x00"
	turns := 0
	holdsLatch := func() bool { return turns < 3 }
	thread := scripted{turn: func() stepped.Turn {
		turns++
		return stepped.Turn{Blocked: holdsLatch(), Deadline: stepped.Never, Output: []byte{byte(turns)}}
	}}
	observer := scripted{turn: func() stepped.Turn {
		if holdsLatch() {
			return stepped.Turn{Blocked: true, Deadline: stepped.Never}
		}
		return stepped.Turn{Output: []byte(ok)}
	}}
	d := &driver{link: &link{Backend: thread}, db: &instance{observer: &link{Backend: observer}}}
	turn, err := d.runUntilSettled(0, 0)
	require.NoError(t, err)
	require.False(t, turn.Blocked)
	require.Equal(t, []byte{1, 2, 3}, turn.Output)
}

func TestLongQueueForARowIsNoCycle(t *testing.T) {
	var edges [][]string
	for waiter := range 65 {
		for ahead := range waiter {
			edges = append(edges, []string{strconv.Itoa(waiter), strconv.Itoa(ahead)})
		}
	}
	require.False(t, waitsFor(edges, "64", "64", map[string]bool{}))
	require.True(t, waitsFor(append(edges, []string{"0", "64"}), "64", "64", map[string]bool{}))
}
