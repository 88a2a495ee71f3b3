package outcome

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

func TestClosingAnIdleConnectionDoesNotProlongARequest(t *testing.T) {
	closing := &evidence.Request{Farewell: true, Sent: evidence.Moment{Seq: 90}}
	x := &evidence.Exchange{Sent: evidence.Moment{Seq: 1}, Answered: evidence.Moment{Seq: 5}}
	o := &Operation{Exchange: x, Process: &evidence.Process{}, Requests: []*evidence.Request{closing}}
	require.Equal(t, 5, o.lastStep())
	closing.Effects = []evidence.Effect{{Kind: evidence.Remove}}
	require.Equal(t, 90, o.lastStep(), "it releases a session's lock")
}
