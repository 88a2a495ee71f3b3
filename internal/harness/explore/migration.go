package explore

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

const (
	// startUp is how long a program is watched for changes to its schema.
	startUp = time.Minute
	// maxCheckpoints is how many commits may follow a program's last schema change as a part of it.
	maxCheckpoints = 6
)

// adoptOwnSchema lets a program that migrates its database at start-up find that done. The migration
// ends with the first commit after which a restart changes no schema, and does all that the first start
// went on to do. If there is none, the test reports the schema change as not simulated.
func (e *explorer) adoptOwnSchema(w *worker) {
	solo := Case{Starts: []time.Duration{0}, Horizon: e.Program.After + startUp}
	m := migration{refused: e.withEitherURL(&e.Program, func() *run { return w.simulate(&e.Target, solo, maxEvents/10) })}
	if !w.built().Refused {
		return
	}
	m.refusedAt = cmp.Or(w.built().FirstChange, m.refused.End)
	building := e.building()
	m.first = w.simulate(&building, solo, maxEvents/10)
	checkpoints := w.built().Checkpoints
	for _, m.end = range checkpoints[:min(len(checkpoints), maxCheckpoints)] {
		w.simulate(&building, Case{Starts: solo.Starts, Horizon: m.end + hop/2}, maxEvents/10)
		migrated := e.withSchema(w.built().Schema)
		m.restart = w.simulate(&migrated, solo, maxEvents/10)
		if m.restart.err == nil && len(m.restart.Unsupported) == 0 && m.restart.covers(m.first, m.end) {
			e.Target = migrated
			e.Gaps = append(slices.Clip(e.Gaps), e.migrationGap(m))
			return
		}
	}
}

// covers reports whether a run ends as another does, and sends each kind of request that the other sends after some time.
func (r *run) covers(other *run, after time.Duration) bool {
	missing := func(q *evidence.Request) bool { return q.Sent.At > after && !r.sends(q.Shape) }
	return r.Processes[0].Exit.Code == other.Processes[0].Exit.Code && !slices.ContainsFunc(other.Requests, missing)
}

func (r *run) sends(shape string) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Shape == shape })
}

// migration is what three runs have shown of a program that changes its schema.
type migration struct {
	// refused is the run in which it could not, and refusedAt is when it first tried.
	refused   *run
	refusedAt time.Duration
	// first is the run in which it could, and end is when the migration was over.
	first *run
	end   time.Duration
	// restart began with the result.
	restart *run
}

// migrationGap says what goes untested. That rules out a pass if it is more than a migration.
func (e *explorer) migrationGap(m migration) Gap {
	server := e.database().Name()
	changesRows := func(q *evidence.Request) bool {
		return q.Server == server && q.Sent.At < m.refusedAt && q.Has(evidence.Write)
	}
	actsElsewhere := func(q *evidence.Request) bool {
		return q.Server != server && q.Sent.At < m.end && q.Has(evidence.Write) && !m.restart.sends(q.Shape)
	}
	locksElsewhere := func(q *evidence.Request) bool {
		return q.Server != server && q.Sent.At < m.end && slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Grant && e.Claim.Conditional && !(e.Claim.Ended.Happened() && e.Claim.Ended.At < m.refusedAt)
		})
	}
	var sign string
	switch {
	case slices.ContainsFunc(m.refused.Requests, changesRows):
		sign = "changes rows before it changes the schema"
	case slices.ContainsFunc(m.first.Requests, locksElsewhere):
		sign = "changes the schema under a lock on another server"
	case slices.ContainsFunc(m.first.Requests, actsElsewhere):
		sign = "also writes to another server when it changes the schema"
	case !slices.ContainsFunc(m.restart.Requests, (*evidence.Request).WritesData):
		sign = "writes nothing once it has changed the schema"
	default:
		return Gap{What: "concurrent migrations", Reason: "every run starts with the tables and rows that one copy's migration has left"}
	}
	return Gap{What: "the work up to the program's last schema change", Blocking: true,
		Reason: "it " + sign + ", which only its first start does; if that is a migration, run it with --setup"}
}
