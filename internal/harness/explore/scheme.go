package explore

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
)

// withEitherURL simulates a program, and once more with [Target.OtherURL] if it has not reached the database.
// The program keeps that setting if it helps, or cannot do harm. The user's own comes later, and wins.
func (d *discovery) withEitherURL(program *process.Program, simulate func() *run) *run {
	first := simulate()
	if d.OtherURL == "" || first.err != nil || d.reachesDatabase(first) {
		return first
	}
	own := program.Env
	program.Env = slices.Concat([]string{d.OtherURL}, own)
	second := simulate()
	if d.reachesDatabase(second) || first.exitsWithError() {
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

func (d *discovery) reachesDatabase(r *run) bool {
	toDatabase := func(q *evidence.Request) bool { return q.Server == d.database().Name() }
	return slices.ContainsFunc(r.Requests, toDatabase) || slices.ContainsFunc(r.SetupRequests, toDatabase)
}
