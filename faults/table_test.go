package faults

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/clock"
	"locksim/internal/fault"
)

func TestEveryKindHasAnInjector(t *testing.T) {
	for _, kind := range fault.Kinds() {
		require.Less(t, int(kind), len(injectors), kind)
		require.NotNil(t, injectors[kind].inject, kind)
		require.NotNil(t, injectors[kind].target, kind)
	}
}

func TestParserAcceptsTheRatesOfAClock(t *testing.T) {
	require.EqualValues(t, clock.MinRate, fault.MinRate)
	require.EqualValues(t, clock.MaxRate, fault.MaxRate)
}
