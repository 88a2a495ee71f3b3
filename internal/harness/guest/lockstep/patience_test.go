//go:build unix

package lockstep

import (
	"bufio"
	"os"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/testing/thorough"
)

func TestWatchdogTellsALoopFromABoot(t *testing.T) {
	// stopsAt returns how many requests pass, up to a million, if each takes some real and some virtual time.
	stopsAt := func(real, virtual time.Duration) (passed time.Duration) {
		w := watchdog{limit: time.Minute}
		for ; passed < 1e6 && w.check(&request{Op: "file"}, passed*virtual) == nil; passed++ {
			w.busy += real
		}
		return passed
	}
	require.EqualValues(t, 60_001, stopsAt(time.Millisecond, 0))
	require.EqualValues(t, spinRequests, stopsAt(10*time.Millisecond, 0))
	require.EqualValues(t, 601, stopsAt(time.Second, 0))
	require.EqualValues(t, 1e6, stopsAt(time.Second, time.Microsecond))

	w := watchdog{limit: time.Minute}
	require.ErrorContains(t, w.check(&request{Op: "print", Data: make([]byte, guest.MaxOutput+1)}, 0), "limit of 64 MiB")
}

type endlessLine struct{}

func (endlessLine) Read(buffer []byte) (int, error) { return len(buffer), nil }

func TestEndlessRequestIsRefused(t *testing.T) {
	thorough.Only(t)
	file, other, err := os.Pipe()
	require.NoError(t, err)
	defer file.Close()
	defer other.Close()
	_, err = patience{limit: time.Hour}.of(os.Getpid()).readLine(file, bufio.NewReaderSize(endlessLine{}, maxRequest/2+1))
	require.ErrorContains(t, err, "limit of 64 MiB at once")
}

func TestWaitForAProcessorDoesNotCountTowardsTheLimit(t *testing.T) {
	const limit = 30 * time.Second
	for name, c := range map[string]struct {
		runnable bool
		// share is the percentage of a processor that the process gets.
		share, want time.Duration
	}{
		"idle machine": {true, 100, limit},
		"busy machine": {true, 10, 10 * limit},
		"real wait":    {false, 0, limit},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, a := time.Now(), patience{limit: limit}.of(0)
			a.observe = func() activity { return activity{time.Since(began) * c.share / 100, c.runnable} }
			for a.lasts() {
				<-time.After(interruptCheck)
			}
			require.InDelta(t, c.want, time.Since(began), float64(interruptCheck), name)
		})
	}
}

func TestActivityIsReadFromTheKernel(t *testing.T) {
	require.Zero(t, activityOf(-1))
	seen := false
	for looks := 0; looks < 100_000 && !seen; looks++ { // Looking takes CPU time itself.
		seen = activityOf(os.Getpid()).cpu > 0
	}
	require.Equal(t, runtime.GOOS == "linux", seen)
}
