package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
)

// The service also requires TLS.
func TestHoldsThatATimerExpires(t *testing.T) {
	pinned.Only(t)
	t.Parallel()
	service := load(t, "scripts/holds.js")
	racing := func(args string, paths ...string) runner.Target {
		target := service(args)
		for _, path := range paths {
			target.Program.Requests = append(target.Program.Requests, guesttest.Request("POST "+path))
		}
		target.Raced, target.Collection = true, &runner.Collection{}
		return target
	}
	firstBug(t, racing("buggy", "/hold", "/pay"), "everyday", unlimited).requireBug(t, "lost-update", "blind-expiry")
	firstBug(t, racing("buggy timeout", "/hold", "/pay"), "everyday", unlimited).requireBug(t, "lost-update", "blind-expiry")
	test(t, racing("timeout", "/hold", "/pay"), "everyday").requireRules(t)

	r := test(t, racing("", "/hold", "/pay", "/join"), "everyday")
	r.requireRules(t)
	require.Empty(t, r.Lock.Keys, "neither a row that a timer expires nor a duplicate that is retried is a lock")
}
