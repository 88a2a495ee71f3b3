package main

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/timesheet"
)

// watch returns a status, and a function that returns what it writes in some virtual time.
func watch(terminal bool) (*status, func(time.Duration) string) {
	var screen strings.Builder
	s := newStatus(&screen, terminal, "building")
	return s, func(d time.Duration) string {
		<-time.After(d)
		synctest.Wait()
		s.mu.Lock()
		defer s.mu.Unlock()
		defer screen.Reset()
		return screen.String()
	}
}

func TestStatusInALogHasALineForEachPhase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, after := watch(false)
		require.Equal(t, "simrun: building (0s)\n", after(time.Second))
		require.Empty(t, after(5*time.Second))
		s.enter("injecting faults")
		s.count(3, 40)
		require.Equal(t, "simrun: injecting faults: 3 of 40 (6s)\n", after(time.Second))
		s.count(20, 40)
		var run timesheet.Sheet
		run.Add("PostgreSQL", 3*time.Second)
		s.sheet.AddRun(&run, 5*time.Second)
		require.Equal(t, "simrun: injecting faults: 20 of 40, about 36s left (36s, PostgreSQL takes 60%)\n",
			after(logInterval)) // 17 took 30.25 s.
		s.close()
		require.Empty(t, after(time.Hour))
	})
}

func TestStatusOnATerminalMakesWayForMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const erase = "\r\x1b[K"
		s, after := watch(true)
		require.Equal(t, "building (0s)", after(2*frameTime))
		fmt.Fprintln(s, "found")
		require.Equal(t, erase+"found\nbuilding (0s)"+erase+"building (1s)", after(2*frameTime))
		s.close()
		require.Equal(t, erase, after(time.Hour))
	})
}
