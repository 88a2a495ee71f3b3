package guest

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOutputIsLimited(t *testing.T) {
	var total, burst OutputMeter
	chunk := make([]byte, 1<<20)
	for i := range time.Duration(64) {
		require.NoError(t, total.Add(chunk, i))
	}
	require.ErrorContains(t, total.Add(chunk[:1], time.Hour), "limit of 64 MiB")
	for i := range time.Duration(2) {
		require.NoError(t, burst.Add(chunk[:1], i))
		require.False(t, burst.Floods())
		require.NoError(t, burst.Add(bytes.Repeat([]byte("\n"), maxBurst-1), i))
		require.True(t, burst.Floods())
	}
	require.ErrorContains(t, burst.Add(chunk[:1], 1), "limit of 250000 lines without waiting")
}
