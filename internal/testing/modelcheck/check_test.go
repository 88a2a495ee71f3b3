package modelcheck

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextbookPrograms(t *testing.T) {
	read := Step{Kind: Read}
	sell := Operation{read, {Kind: Above}, {Kind: Add, N: -1}}
	for name, c := range map[string]struct {
		operation    Operation
		stock        int
		races, later bool
	}{
		"lost update":       {Operation{read, {Kind: Write, N: 1}}, 0, true, true},
		"increment":         {Operation{{Kind: Add, N: 1}}, 0, false, false},
		"retried swap":      {Operation{read, {Kind: Swap, N: 1, Else: Retry}}, 0, false, false},
		"refused swap":      {Operation{read, {Kind: Swap, N: 1}}, 0, false, false},
		"ignored swap":      {Operation{read, {Kind: Swap, N: 1, Else: Ignore}}, 0, true, true},
		"the last item":     {sell, 1, true, false},
		"one of some items": {sell, 3, false, true},
		"under a lock":      {slices.Concat(Operation{{Kind: Acquire, Else: Retry}}, sell, Operation{{Kind: Release}}), 1, false, false},
	} {
		p := Program{[]Operation{c.operation}, Cells{c.stock}}
		require.Equal(t, []bool{c.races, c.later}, []bool{p.Races(2), p.RacesLater(3)}, name)
	}
}

func TestEachAttemptBeforeABlindWriteTakesOneMoreRival(t *testing.T) {
	attempt := Operation{{Kind: Read}, {Kind: Swap, N: 1, Else: Branch}, {Kind: End}}
	for attempts := range 3 {
		p := Program{Operations: []Operation{append(slices.Repeat(attempt, attempts), Step{Kind: Read}, Step{Kind: Write, N: 1})}}
		require.False(t, p.Races(attempts+1), attempts)
		require.True(t, p.Races(attempts+2), attempts)
	}
}
