package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
)

var sharedSession = Rule{
	Name:    "shared-session",
	Level:   Error,
	Summary: "two mutexes share a session and do not exclude each other",
	Doc: `Without any fault, two threads acquire one lock through one session at the same time. With
etcd they then get the same key.`,
	Causes:  []string{"one Session for the whole process"},
	Fix:     "give each contender a session of its own, or take a local mutex first.",
	explain: naming(explainSharedSession),
}

func explainSharedSession(_ *judge.Run, s judge.SharedSession) *Violation {
	return &Violation{Request: s.Request, Detail: fmt.Sprintf(
		"Two threads of %s acquire %s through one session. They get the same key, so neither waits for the other.",
		s.Request.Client, s.Request.Keys[0])}
}
