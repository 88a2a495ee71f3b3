package docs_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/scenarios"
	"locksim/tell"
	"locksim/trial"
)

func TestScenarioGuideQuotesItsVerdicts(t *testing.T) {
	blocks := strings.Split(read(t, "guide/write-scenarios.md"), "```\n")
	file, err := scenarios.ParseFile("mine.txt", blocks[1])
	require.NoError(t, err)
	spec, err := file.Scenarios()[0].Spec(0)
	require.NoError(t, err)
	result := trial.Test(t, spec)
	var out strings.Builder
	tell.NewPage(&out, tell.Options{Width: tell.StandardWidth}).Verdicts(result.History, &result.Verdicts)
	for line := range strings.Lines(blocks[3]) {
		if line != "...\n" && !strings.HasPrefix(line, "$ ") {
			require.Contains(t, out.String(), line)
		}
	}
}
