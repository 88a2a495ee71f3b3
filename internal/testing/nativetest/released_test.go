//go:build native && linux && amd64

package nativetest

import (
	"testing"

	"locksim/internal/testing/released"
)

func TestReleasedSavedRunReplays(t *testing.T) {
	t.Parallel()
	released.RequireReplay(t, "saved-native.txt", func(folder string, args ...string) string {
		command := simrun(t, args...)
		command.Dir = folder
		output, _ := run(t, command, pass)
		return output
	})
}
