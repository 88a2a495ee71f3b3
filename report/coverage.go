package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"locksim/internal/experiment"
	"locksim/models"
	"locksim/models/option"
	"locksim/search"
)

// faultName returns the short description of a fault.
func faultName(danger string) string {
	if class := experiment.ByBreakID(danger); class != nil {
		return class.Break.Name
	}
	return danger
}

// untested describes the faults about which the search proves nothing, each with its reason.
func (b *breaks) untested() []string {
	var list []string
	for i := range b.t.Answers {
		if a := &b.t.Answers[i]; a.NotTested != "" {
			list = append(list, fmt.Sprintf("%s (%s)", faultName(a.Name), a.NotTested))
		}
	}
	return list
}

// partlyTested returns why the search of a harmful fault is incomplete, or "" if it is complete.
// The harm that it found is real, but there may be more, and a smaller fault may cause it.
func partlyTested(a *search.Answer) string {
	if !a.Harmful() || len(a.Coverage.Untested) == 0 {
		return ""
	}
	return a.Coverage.Inconclusive()
}

// gaps returns the notes on faults and mitigations that the table says nothing about.
func (b *breaks) gaps() []string {
	var notes, missing []string
	if list := b.untested(); len(list) > 0 {
		notes = append(notes, "Not tested: "+strings.Join(list, "; ")+".")
	}
	partial := map[string][]string{}
	for i := range b.rows {
		if reason := partlyTested(&b.rows[i].Answer); reason != "" {
			partial[reason] = append(partial[reason], fmt.Sprint(i+1))
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(partial)) {
		notes = append(notes, fmt.Sprintf("Only partly tested: %s (%s). A smaller or later fault may do harm too.", faultNumbers(partial[reason]), reason))
	}
	for _, c := range slices.Concat(b.t.Cures, b.t.UntestedCures) {
		skipped := map[string][]string{}
		for _, fault := range slices.Sorted(maps.Keys(c.NotTested)) {
			skipped[c.NotTested[fault]] = append(skipped[c.NotTested[fault]], faultName(fault))
		}
		for _, reason := range slices.Sorted(maps.Keys(skipped)) {
			notes = append(notes, fmt.Sprintf("Not tested: mitigation %q on %s (%s).", c.Means, strings.Join(skipped[reason], ", "), reason))
		}
	}
	for _, fault := range b.t.NotModelled() {
		missing = append(missing, faultName(fault))
	}
	if len(missing) > 0 {
		notes = append(notes, "Not modelled in this configuration: "+strings.Join(missing, ", ")+".")
	}
	return notes
}

// assumedSettings returns, for each lock of a comparison, its name and the client behaviour and
// non-default options behind its row.
func assumedSettings(names []string, tables []*search.Table) [][]string {
	var rows [][]string
	for i, t := range tables {
		system, ok := t.System.(interface{ About() models.About })
		if !ok {
			continue
		}
		settings := []string{system.About().Client}
		if t.Renew > 0 {
			settings = append(settings, "renewed every "+about(t.Renew))
		}
		for _, f := range option.Flags(system) {
			if f.Value != "" && f.Help != "" {
				settings = append(settings, unbroken(strings.TrimSuffix("--"+f.Name+" "+f.Value, " true")))
			}
		}
		rows = append(rows, []string{names[i], strings.Join(settings, "; ")})
	}
	return rows
}
