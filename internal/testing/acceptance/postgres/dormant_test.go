package postgres

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// These tests are not parallel, so that each run gets the server of the one before.

func TestIdleSessionHasNoProcessUntilItIsNeeded(t *testing.T) {
	// This function is behind pg_stat_activity. Unlike the view, it starts no process for a dormant session.
	const processes = "SELECT count(*) FROM pg_stat_get_activity(NULL) WHERE application_name = 'pool'"
	for range 2 { // The second run finds the answers known.
		var replies []string
		run(t, targetOf(t, func(s *session) {
			if s.Name() == "c1" {
				replies = append(replies, s.try("SET application_name = pool"), s.try("SELECT 1"), s.try("SHOW application_name"))
				s.Sleep(time.Minute)
				replies = append(replies, s.try("SELECT current_setting('application_name')"))
				return
			}
			replies = append(replies, s.try(processes), s.try("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pool'"))
		}), time.Second)
		require.Equal(t, []string{"SET", "1", "pool", "0", "1", "pool"}, replies)
	}
}

func TestIdleSessionStillTimesOut(t *testing.T) {
	var closedAfter time.Duration
	run(t, targetOf(t, func(s *session) {
		s.do("SET idle_session_timeout = '5s'")
		s.Wait(s.conn.Readable, time.Minute)
		closedAfter = s.Monotonic()
	}), time.Second)
	require.Equal(t, 5*time.Second, closedAfter.Truncate(time.Second))
}
