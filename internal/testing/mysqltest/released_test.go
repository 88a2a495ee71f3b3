//go:build mysql

package mysqltest

import (
	"testing"

	"locksim/internal/testing/released"
	"locksim/internal/testing/simruntest"
)

func TestReleasedSavedRunReplays(t *testing.T) {
	released.RequireReplay(t, "saved-mysql.txt", simruntest.InFolder(t))
}
