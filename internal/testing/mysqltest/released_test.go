//go:build mysql

package mysqltest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/released"
	"locksim/internal/testing/simruntest"
)

func TestReleasedSavedRunReplays(t *testing.T) {
	released.RequireReplay(t, "saved-mysql.txt", func(folder string, args ...string) string {
		command := simruntest.Command(t, args...)
		command.Dir = folder
		output, err := command.CombinedOutput()
		require.NoError(t, err, "%s", output)
		return string(output)
	})
}
