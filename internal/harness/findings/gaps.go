package findings

import (
	"slices"
	"strings"

	"locksim/internal/harness/runner"
)

func FailureGap(r *runner.Run) runner.Gap {
	for _, p := range slices.Concat(r.Processes, r.Checks) {
		if p.Exit.Err != nil {
			return runner.Gap{What: "runs in which the program was stopped", Reason: p.Exit.Err.Error(), Output: p.Output, Blocking: true}
		}
	}
	message, _, _ := strings.Cut(r.Err.Error(), "\n")
	output := append([]string{message}, r.Case.Faults.Lines()...)
	return runner.Gap{What: "runs that failed", Reason: "the simulator failed", Output: output, Blocking: true}
}

// NotSimulated begins the reason of each gap about something that is missing.
const NotSimulated = "it is not simulated"

func UnsupportedGap(what string) runner.Gap {
	return runner.Gap{What: what, Reason: NotSimulated, Blocking: true}
}
