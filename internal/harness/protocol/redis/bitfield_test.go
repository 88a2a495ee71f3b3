package redis

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/simulator/redistap"
)

// Only a value that the client has computed can lose an update.
func TestBitfieldSetIsAbsoluteAndIncrbyRelative(t *testing.T) {
	c := change{request: &evidence.Request{}, Access: redistap.Access{
		Name: "BITFIELD", Key: "n", Args: strings.Fields("BITFIELD n GET u8 0 set u8 #1 7 OVERFLOW SAT INCRBY u8 #2 1"),
		After: redistap.State{Exists: true},
	}}
	c.recordWrites()
	require.Equal(t, []evidence.Effect{
		{Kind: evidence.Write, Key: "n", Field: "#1", Value: "7"},
		{Kind: evidence.Write, Key: "n", Field: "#2", Value: "1", Relative: true},
	}, c.request.Effects)
}
