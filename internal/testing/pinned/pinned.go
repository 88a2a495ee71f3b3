// Package pinned marks the slow checks that only .ci/steps/pinned runs, by setting LOCKSIM_PINNED.
package pinned

import (
	"os"
	"testing"
)

// On reports whether those checks run.
func On() bool { return os.Getenv("LOCKSIM_PINNED") != "" }

// Only skips a test unless they do.
func Only(t *testing.T) {
	t.Helper()
	if !On() {
		t.Skip("set LOCKSIM_PINNED=1")
	}
}
