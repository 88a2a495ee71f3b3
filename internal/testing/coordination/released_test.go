//go:build coordination

package coordination

import (
	"testing"

	"locksim/internal/testing/released"
	"locksim/internal/testing/simruntest"
)

func TestReleasedSavedRunReplays(t *testing.T) {
	released.RequireReplay(t, "saved-zookeeper.txt", simruntest.InFolder(t))
}
