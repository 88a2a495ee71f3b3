package docs_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/declared"
)

var supports = map[declared.Support]string{
	declared.Simulated: "simulated", declared.Harmless: "harmless", declared.Listed: "listed",
	declared.Untested: "untested", declared.Refused: "refused", declared.Fatal: "inconclusive",
}

func TestListsOfWhatIsSimulatedAreCurrent(t *testing.T) {
	var b strings.Builder
	for _, server := range process.Declarations() {
		fmt.Fprintf(&b, "## %s\n\n", server.Name)
		for _, list := range server.Lists {
			b.WriteString(row(list.Title, "support", "why") + "|---|---|---|\n")
			for _, e := range list.Entries {
				names := code(e.Each()...)
				if list.Phrase == "" {
					names = strings.ReplaceAll(strings.Join(e.Each(), "; "), "*", "…")
				}
				b.WriteString(row(names, supports[e.Support], e.Reason))
			}
			if list.Phrase != "" { // Otherwise the names are the protocol's own, and there are no others.
				b.WriteString(row("any other", supports[list.Others.Support], list.Others.Reason))
			}
			b.WriteString("\n")
		}
	}
	checkSection(t, "reference/simulated.md", "declarations", b.String())
}

func TestEachNameIsDeclaredOnceWithAReason(t *testing.T) {
	for _, server := range process.Declarations() {
		for _, list := range server.Lists {
			seen := map[string]bool{"": true}
			for _, e := range list.Entries {
				require.NotEmpty(t, e.Reason, e.Names)
				for _, name := range e.Each() {
					require.False(t, seen[name], "%s: %q in %s", server.Name, name, list.Title)
					seen[name] = true
				}
				for _, id := range e.Faults {
					require.True(t, experiment.ByTestID(id) != nil || id == experiment.Combined.Test.ID, id)
				}
			}
			lenient := slices.Contains([]declared.Support{declared.Simulated, declared.Harmless, declared.Listed}, list.Others.Support)
			require.False(t, lenient && list.Others.Reason == "", "%s accepts any %s without a reason", server.Name, list.Title)
		}
	}
}
