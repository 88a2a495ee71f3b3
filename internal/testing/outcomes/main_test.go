//go:build outcomes

package outcomes

import (
	"testing"

	"locksim/internal/testing/simruntest"
)

func TestMain(m *testing.M) { simruntest.Main(m) }
