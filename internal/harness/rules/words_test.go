package rules_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/rules"
)

func TestDurationHasAUnitThatSuitsIt(t *testing.T) {
	for d, want := range map[time.Duration]string{
		7 * time.Millisecond: "7 ms", 90 * time.Second: "90 s", time.Hour: "60 min", 36 * time.Hour: "36 h", 5e9 * time.Second: "159 years",
	} {
		require.Equal(t, want, rules.Duration(d))
	}
}
