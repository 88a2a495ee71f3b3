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
	failed := func(p *evidence.Process) bool { return p.Exit.Code != 0 }
	if !e.reachesDatabase(second) && !slices.ContainsFunc(slices.Concat(first.Setup, first.Processes), failed) {
		program.Env = own
	}
	return second
}

func (e *explorer) reachesDatabase(r *run) bool {
	toDatabase := func(q *evidence.Request) bool { return q.Server == e.database().Name() }
	return slices.ContainsFunc(r.Requests, toDatabase) || slices.ContainsFunc(r.SetupRequests, toDatabase)
}
