package testreport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnfinishedDiscoveryDoesNotDenyALock(t *testing.T) {
	r := &Result{Status: Inconclusive}
	require.Equal(t, "Tested the program in 0 runs.", r.coverage())
	r.Lock.Data = []string{"stock"}
	require.Equal(t, "Tested the program, with no lock recognized, in 0 runs.", r.coverage())
}
