package rules

import (
	"fmt"
	"path/filepath"
	"strings"

	"locksim/internal/harness/judge"
)

var breaksInvariant = Rule{
	Name:    "breaks-invariant",
	Level:   Error,
	Summary: "the data breaks your invariant",
	Doc: `A query of --invariant is not true after a run, or a program of --check exits with an error, with or
without faults. The finding is at the last write, because both run only at the end.

If a fault has taken a lock away, it fails the test as a limit of the design. A check that fails because a
server has lost its data is no finding.`,
	Causes: []string{"unguarded writes", "a retry after a lost COMMIT reply"},
	Fix: "make related writes in one transaction, and let the database check each of them " +
		"(a version, a fencing token or a constraint).",
	explain: naming(explainBrokenInvariant).or(naming(explainFailedCheck)),
}

func explainBrokenInvariant(_ *judge.Run, b judge.BrokenInvariant) *Violation {
	return &Violation{Request: b.LastWrite, Detail: "After the run, this is not true: " + b.Text}
}

func explainFailedCheck(_ *judge.Run, f judge.FailedCheck) *Violation {
	v := &Violation{Request: f.LastWrite,
		Detail: fmt.Sprintf("After the run, %s exits with status %d.", filepath.Base(f.Process.Path), f.Process.Exit.Code)}
	if len(f.Process.Output) > 0 {
		v.Detail += " It prints: " + strings.Join(strings.Fields(strings.Join(f.Process.Output, " ")), " ")
	}
	return v
}
