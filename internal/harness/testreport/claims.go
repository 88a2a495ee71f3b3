package testreport

import (
	"maps"
	"slices"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/harness/findings"
)

// "Not affected by" and "safe" are claims about production. A run without harm supports them only as far as what the
// program uses was simulated under that fault.

// qualify withdraws the claim that a fault is harmless, or adds what it assumes. Harm that was seen stays.
func (f *Fault) qualify(report *findings.Report) {
	for _, g := range report.Gaps {
		switch {
		case !findings.Concerns(g, f.ID):
		case g.Assumption == "":
			f.Unproven = true
		case !slices.Contains(f.Assumptions, g.Assumption):
			f.Assumptions = append(f.Assumptions, g.Assumption)
		}
	}
	if f.Unproven && f.Data == experiment.Safe {
		f.Data = experiment.Unobserved
	}
}

// isUnprovenInAPass reports whether a gap that would let the test pass withdraws the claims about a fault.
func isUnprovenInAPass(report *findings.Report, fault string) bool {
	for _, g := range report.Gaps {
		if !g.Blocking && g.Assumption == "" && findings.Concerns(g, fault) {
			return true
		}
	}
	return false
}

// assuming returns what to append to a claim about some faults, which is "" if they assume nothing.
func assuming(faults ...Fault) string {
	var all []string
	for _, f := range faults {
		all = append(all, f.Assumptions...)
	}
	if len(all) == 0 {
		return ""
	}
	slices.Sort(all)
	return " (if " + strings.Join(slices.Compact(all), " and ") + ")"
}

// safetyClaim returns the sentence that ends the summary of the faults that give two holders, or "". A test that is
// unfinished makes no such claim.
func (r *Result) safetyClaim() string {
	if r.Caveat() != "" || r.Search.hasDamage() || slices.ContainsFunc(r.Faults, func(f Fault) bool {
		return f.Data != experiment.Safe && (f.Unproven || f.TwoHolders) || f.beyondFencing()
	}) {
		return ""
	}
	return " The data is safe" + assuming(r.Faults...) + "."
}

// harmless returns a sentence for the faults that did no harm, and one more for each set of assumptions that some of them need.
func (r *Result) harmless() (claims []string) {
	phrases := map[string][]string{}
	for _, f := range r.Faults {
		if f.Bound != "" {
			f.Assumptions = append(slices.Clip(f.Assumptions), f.Bound)
		}
		if f.Row == 0 && !f.ThroughBug && !f.Unproven {
			phrases[assuming(f)] = append(phrases[assuming(f)], f.phrase)
		}
	}
	for _, condition := range slices.Sorted(maps.Keys(phrases)) {
		claims = append(claims, "Not affected"+condition+" by: "+strings.Join(phrases[condition], ", ")+".")
	}
	return claims
}
