package memlimit

import (
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

const mebibyte int64 = 1 << 20

func currentLimit() int64 { return debug.SetMemoryLimit(-1) }

func startWith(t *testing.T, limit int64) {
	previous := debug.SetMemoryLimit(limit)
	t.Cleanup(func() { debug.SetMemoryLimit(previous) })
}

func TestSetAndRestore(t *testing.T) {
	startWith(t, unlimited)
	restore := Set(500 * mebibyte)
	require.Equal(t, 500*mebibyte, currentLimit())
	restore()
	require.Equal(t, int64(unlimited), currentLimit())
}

func TestTheUsersLimitWins(t *testing.T) {
	startWith(t, 900*mebibyte)
	restore := Set(500 * mebibyte)
	require.Equal(t, 900*mebibyte, currentLimit())
	restore()
	require.Equal(t, 900*mebibyte, currentLimit())
}

func TestTheLimitStaysAboveTheLiveHeap(t *testing.T) {
	startWith(t, unlimited)
	live := make([]byte, 60*mebibyte)
	runtime.GC()
	l := &limiter{target: mebibyte}
	l.adjust()
	require.GreaterOrEqual(t, currentLimit(), 70*mebibyte)
	runtime.KeepAlive(live)

	l.stop()
	l.adjust() // A cleanup may still be pending.
	require.Equal(t, int64(unlimited), currentLimit())
}
