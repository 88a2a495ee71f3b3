package docs_test

import (
	"fmt"
	"strings"
	"testing"

	"locksim/internal/harness/rules"
)

func TestRulesPageIsCurrent(t *testing.T) {
	checkSection(t, "reference/rules.md", "index", ruleIndex())
	checkSection(t, "reference/rules.md", "rules", ruleSections())
}

func ruleIndex() string {
	table := "| rule | level | finding |\n|---|---|---|\n"
	for _, rule := range rules.All() {
		table += row(fmt.Sprintf("[%s](#%s)", code(rule.Name), rule.Name), string(rule.Level), rule.Summary)
	}
	return table
}

func ruleSections() string {
	var b strings.Builder
	for _, rule := range rules.All() {
		fmt.Fprintf(&b, "### %s\n\n", rule.Name)
		for paragraph := range strings.SplitSeq(rule.Doc, "\n\n") {
			fmt.Fprintf(&b, "%s\n\n", strings.Join(strings.Fields(paragraph), " "))
		}
		fmt.Fprintf(&b, "- **Typical causes:** %s.\n- **Fix:** %s\n\n", strings.Join(rule.Causes, "; "), rule.Fix)
	}
	return b.String()
}
