package explore

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
)

// withEitherURL simulates a program, and once more with [Target.OtherURL] if it has not reached the database.
// The program keeps that setting if it helps, or cannot do harm. The user's own comes later, and wins.
func (e *explorer) withEitherURL(program *process.Program, simulate func() *run) *run {
	first := simulate()
	if e.OtherURL == "" || first.err != nil || e.reachesDatabase(first) {
		return first
	}
	own := program.Env
	program.Env = slices.Concat([]string{e.OtherURL}, own)
	second := simulate()
	if e.reachesDatabase(second) || first.exitsWithError() {
		return second
	}
	if program.Env = own; second.err != nil || second.exitsWithError() {
		return simulate() // The caller looks at the world of the last run.
	}
	return second
}

func (r *run) exitsWithError() bool {
	return slices.ContainsFunc(slices.Concat(r.Setup, r.Processes), func(p *evidence.Process) bool { return p.Exit.Code != 0 })
}

func (e *explorer) reachesDatabase(r *run) bool {
	toDatabase := func(q *evidence.Request) bool { return q.Server == e.database().Name() }
	return slices.ContainsFunc(r.Requests, toDatabase) || slices.ContainsFunc(r.SetupRequests, toDatabase)
}
