package explore

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

func (r *run) logsAcquired() bool {
	return slices.ContainsFunc(r.Markers, func(m *evidence.Marker) bool { return m.Verb == "acquired" })
}

// checkFirstPhrase reports if the user has named log lines for markers, and a solo run has none that begins a hold.
func (d *discovery) checkFirstPhrase(solo *run) {
	if len(d.Program.Phrases) > 0 && solo.err == nil && !solo.logsAcquired() {
		d.report.addGap(Gap{What: "what the program believes", Blocking: true, Output: solo.Processes[0].Output,
			Reason: "when it ran alone, it printed no line with the text of --marker acquired=TEXT"})
		d.Program.Phrases = nil
	}
}

// checkPhrases catches a mistyped --marker, which would leave a hold without its end.
func (t *testbed) checkPhrases(report *Report) {
	for _, phrase := range t.Program.Phrases {
		if _, seen := t.matched.Load(phrase); !seen {
			report.addGap(Gap{What: fmt.Sprintf("--marker %q", phrase), Blocking: true,
				Reason: "no run printed a line with that text; correct it, or allow the faults that lead to it"})
		}
	}
}
