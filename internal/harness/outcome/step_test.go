package outcome_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/outcome"
)

func TestStepOfAStatementDoesNotDependOnItsRows(t *testing.T) {
	stepOf := func(key string, scans ...string) string {
		return outcome.Step(&evidence.Request{Shape: "delete", Scans: scans, Effects: []evidence.Effect{{Kind: evidence.Read, Key: key}},
			Caller: guest.Caller{Stack: []guest.Site{{File: "sweep.js", Line: 3}}}})
	}
	require.Equal(t, stepOf("holds", "holds"), stepOf("holds/1", "holds"))
	require.NotEqual(t, stepOf("holds"), stepOf("orders"))
}
