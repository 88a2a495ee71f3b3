package rules

import "locksim/internal/harness/judge"

var breaksInvariant = Rule{
	Name:    "breaks-invariant",
	Level:   Error,
	Summary: "the data breaks your invariant",
	Doc: `A query of --invariant is not true after a run, with or without faults. The finding is at
the last write, because invariants are checked only at the end.`,
	Causes: []string{"unguarded writes", "a retry after a lost COMMIT reply"},
	Fix: "make related writes in one transaction, and let the database check each of them " +
		"(a version, a fencing token or a constraint).",
	explain: naming(explainBrokenInvariant),
}

func explainBrokenInvariant(_ *judge.Run, b judge.BrokenInvariant) *Violation {
	return &Violation{Request: b.LastWrite, Detail: "After the run, this is not true: " + b.Text}
}
