package testreport

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/tell"
)

func TestFindingWithoutAFaultLeadsThoseOfItsLine(t *testing.T) {
	at := guest.Site{File: "app.py", Line: 9}
	r := Result{Findings: []Finding{
		{Rule: "works-without-lock", Level: rules.Error, Site: at},
		{Rule: "extra-writes", Level: rules.Error, Site: at, faultless: true},
	}}
	require.Equal(t, []bug{{&r.Findings[1], &r.Findings[0]}}, r.bugs())
}

func TestLinesOfALibraryAreSeparateBugs(t *testing.T) {
	at := guest.Site{File: "app.py", Line: 9}
	for line, want := range map[int]int{56: 1, 83: 2} {
		r := Result{Findings: []Finding{
			{Rule: "renews-foreign-lock", Level: rules.Error, Site: at, Library: &guest.Site{File: "mutex.py", Line: 56}},
			{Rule: "releases-foreign-lock", Level: rules.Error, Site: at, Library: &guest.Site{File: "mutex.py", Line: line}},
		}}
		require.Len(t, r.bugs(), want)
	}
}

func TestLongKeyKeepsItsEnd(t *testing.T) {
	var text strings.Builder
	step := findings.RaceStep{Operation: "c1", Text: "DEL idem:" + strings.Repeat("3e", 32) + ":result -> 1"}
	screen{tell.NewPage(&text, tell.Options{Width: 80})}.race(&findings.Race{Steps: []findings.RaceStep{step}}, true)
	require.Contains(t, text.String(), "DEL idem:3e3e3e…:result -> 1")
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
