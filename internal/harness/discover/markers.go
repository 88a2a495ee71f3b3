package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

func logsAcquired(r *runner.Run) bool {
	return slices.ContainsFunc(r.Markers, func(m *evidence.Marker) bool { return m.Verb == "acquired" })
}

// checkFirstPhrase reports if the user has named log lines for markers, and a solo run has none that begins a hold.
func (d *discovery) checkFirstPhrase(solo *runner.Run) {
	if len(d.Program.Phrases) > 0 && solo.Err == nil && !logsAcquired(solo) {
		d.report.AddGap(runner.Gap{What: "what the program believes", Blocking: true, Output: solo.Processes[0].Output,
			Reason: "when it ran alone, it printed no line with the text of --marker acquired=TEXT"})
		d.Program.Phrases = nil
	}
}
