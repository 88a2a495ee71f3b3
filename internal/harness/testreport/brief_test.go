package testreport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
)

func TestFindingWithoutAFaultLeadsThoseOfItsLine(t *testing.T) {
	at := guest.Site{File: "app.py", Line: 9}
	r := Result{Findings: []Finding{
		{Rule: "works-without-lock", Level: rules.Error, Site: at},
		{Rule: "extra-writes", Level: rules.Error, Site: at, faultless: true},
	}}
	require.Equal(t, []bug{{&r.Findings[1], &r.Findings[0]}}, r.bugs())
}

func TestDuplicateShowsBeforeAnOutcomeIsCut(t *testing.T) {
	all := []rules.Outcome{
		{Data: []string{"log gets a", "trees gets 2", "trees gets 2"}},
		{Data: []string{"log gets a", "trees gets 2", "trees gets 3"}},
	}
	require.Equal(t, "2 times trees gets 2; log gets a", outcomeText(all[0], all, true))
	require.Equal(t, "trees gets 3; log gets a; trees gets 2", outcomeText(all[1], all, true))

	all = []rules.Outcome{{Data: []string{"orders gets a", "orders gets a", "stock = -1"}}, {Data: []string{"orders gets a", "stock = 0"}}}
	require.Equal(t, "3 changes: stock = -1; 2 times orders gets a", outcomeText(all[0], all, true))
}
