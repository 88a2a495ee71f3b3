package docs_test

import (
	"strings"
	"testing"

	"locksim/internal/experiment"
	"locksim/internal/fault"
)

func TestFaultsPageIsCurrent(t *testing.T) {
	checkSection(t, "reference/faults.md", "actions", actionTable())
	checkSection(t, "reference/faults.md", "classes", classTable())
}

func actionTable() string {
	table := "| action | effect |\n|---|---|\n"
	for _, kind := range fault.Kinds() {
		table += row(code(kind.Usage()), kind.Effect())
	}
	return table
}

func classTable() string {
	table := "| fault | ID in `break` | profiles in `break FILE` | ID in `test` | profiles in `test` |\n|---|---|---|---|---|\n"
	for _, class := range experiment.Classes() {
		table += row(class.Doc, code(class.Break.ID), searchProfiles(class), code(class.Test.ID), testProfiles(class))
	}
	return table
}

func searchProfiles(class *experiment.Class) string {
	if class.Break.TableOnly {
		return "none"
	}
	var names []string
	for _, p := range experiment.Profiles() {
		name := code(string(p))
		switch limit := p.SearchLimit(class); {
		case limit == 0, p == experiment.Anything && len(names) > 0:
			continue
		case limit == experiment.Unlimited:
		case class == experiment.Drift:
			name += " up to " + strings.TrimPrefix(fault.FormatRate(int64(limit)), "+")
		default:
			name += " up to " + limit.String()
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

func testProfiles(class *experiment.Class) string {
	var names []string
	for _, p := range experiment.Profiles() {
		if p.AllowsInTest(class) && (p != experiment.Anything || len(names) == 0) {
			names = append(names, string(p))
		}
	}
	if len(names) == len(experiment.Profiles())-1 {
		return "all"
	}
	return code(names...)
}
