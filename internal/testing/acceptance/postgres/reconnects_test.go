package postgres

import (
	"testing"
	"time"

	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/testing/pinned"
)

// The lock has a connection to itself. A reset ends that, and only a ping on it can tell the holder.
func TestConnectionForEachStepIsNoReconnect(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	for pings, want := range map[bool][]string{false: nil, true: {"works-after-reconnect"}} {
		test(t, targetOf(t, func(s *session) {
			if s.do("SELECT pg_try_advisory_lock(1)") != "t" {
				return
			}
			for range 2 { // The failure of one step says nothing about the lock.
				if s.Sleep(time.Second); pings {
					s.try("SELECT 1")
				}
				step := s.another()
				if step.try("UPDATE accounts SET balance = balance + 1 WHERE id = 1") == "UPDATE 1" {
					step.send(wire.Message{Type: wire.Terminate})
				}
			}
			s.do("SELECT pg_advisory_unlock(1)")
		}), "everyday").requireErrors(t, want...)
	}
}
