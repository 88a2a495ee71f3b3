package guest

import (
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
	for i := range time.Duration(2 * maxBurst) {
		require.NoError(t, burst.Add(chunk[:1], i/maxBurst))
	}
	require.ErrorContains(t, burst.Add(chunk[:1], 1), "limit of 25000 times without waiting")
}
