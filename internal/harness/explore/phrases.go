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
func (e *explorer) checkFirstPhrase(solo *run, report *Report) {
	if len(e.Program.Phrases) > 0 && solo.err == nil && !solo.logsAcquired() {
		report.addGap(Gap{What: "what the program believes", Blocking: true, Output: solo.Processes[0].Output,
			Reason: "when it ran alone, it printed no line with the text of --marker acquired=TEXT"})
		e.Program.Phrases = nil
	}
}

// checkPhrases catches a mistyped --marker, which would leave a hold without its end.
func (e *explorer) checkPhrases(report *Report) {
	for _, phrase := range e.Program.Phrases {
		if _, seen := e.matched.Load(phrase); !seen {
			report.addGap(Gap{What: fmt.Sprintf("--marker %q", phrase), Blocking: true,
				Reason: "no run printed a line with that text; correct it, or allow the faults that lead to it"})
		}
	}
}
