package discover

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

const (
	// startUp is how long a program is watched for changes to its schema.
	startUp = time.Minute
	// maxCheckpoints is how many commits may follow a program's last schema change as a part of it.
	maxCheckpoints = 6
)

// adoptOwnSchema lets a program that builds its tables at start-up find that done. If no way to do so works, the test
// reports the schema change as not simulated. A boot may be costly, and is repeated for each new answer that it gets,
// so the likeliest way comes first.
func (d *discovery) adoptOwnSchema() {
	m := migration{solo: runner.Case{Starts: []time.Duration{0}, Horizon: d.Program.After + startUp}}
	if !d.observeMigration(&m) {
		return
	}
	m.statements, m.checkpoints = statementsOf(m.first, d.built()), d.built().Checkpoints
	m.rebuild = findRebuild(m.first, m.statements)
	if m.wipes() && d.adoptRebuild(m) || d.adoptMigration(m) {
		return
	}
	if !m.wipes() {
		d.adoptRebuild(m)
	}
}

// observeMigration makes the first run of a migration, and reports whether there is one. Only the databases that the program
// migrates may change in it: the others stay observed, so that work on them is not taken for a part of the migration.
func (d *discovery) observeMigration(m *migration) bool {
	for _, db := range d.Databases() {
		if strings.TrimSpace(db.Setup().Schema) == "" {
			m.servers = append(m.servers, db.Name())
		}
	}
	simulate := func() *runner.Run { return d.Simulate(new(d.building(m.servers)), m.solo, runner.MaxEvents/10) }
	m.first = d.withEitherURL(&d.Program, simulate)
	if d.Reconsidered = d.reconsiders(m.first); d.Reconsidered {
		return false
	}
	for range d.Databases() { // A program that one database has refused may not have come to the next.
		migrated := d.migrated()
		if len(migrated) == 0 {
			return false
		}
		if slices.Equal(migrated, m.servers) {
			break
		}
		m.servers = migrated
		m.first = simulate()
	}
	return true
}

// migration is what the runs have shown of a program that changes its schema.
type migration struct {
	solo runner.Case
	// servers holds the databases whose schemas it changes.
	servers []string
	// first is the run in which it could. The next three fields are about that.
	first       *runner.Run
	statements  []statement
	checkpoints []time.Duration
	rebuild
	// restart began with the tables and rows that the first run had at over.
	restart *runner.Run
	over    time.Duration
}

// restartAt returns the target that begins with the databases of the first run at some time, and whether the program
// then changes no schema, and does all that the first run went on to do.
func (d *discovery) restartAt(m *migration, over time.Duration, playedBack rebuild) (runner.Target, bool) {
	building := d.building(m.servers)
	d.Simulate(&building, runner.Case{Starts: m.solo.Starts, Horizon: over + runner.Hop/2}, runner.MaxEvents/10)
	built := d.withBuiltSchemas().WithDatabases(func(server string, s *database.Setup) { s.StartUp = playedBack.script(server) })
	built.OwnIndexes = d.built().Constrained
	m.over, m.restart = over, d.Simulate(&built, m.solo, runner.MaxEvents/10)
	return built, m.restart.Err == nil && len(m.restart.Unsupported) == 0 && covers(m.restart, m.first, over)
}

// adoptMigration looks for the first commit after which a restart finds nothing to migrate.
func (d *discovery) adoptMigration(m migration) bool {
	ends := m.checkpoints[:min(len(m.checkpoints), maxCheckpoints)]
	if len(m.first.Exchanges) > 0 && len(m.startUp) > 0 && slices.Contains(m.checkpoints, m.end()) {
		// Nothing that a service does before its first request is its work.
		earlier := slices.DeleteFunc(slices.Clone(ends), func(at time.Duration) bool { return at >= m.end() })
		ends = append([]time.Duration{m.end()}, earlier...)
	}
	for _, end := range ends {
		migrated, works := d.restartAt(&m, end, rebuild{})
		if works {
			d.Target = migrated
			d.Gaps = append(slices.Clip(d.Gaps), d.migrationGap(m, runner.Gap{What: "interrupted or concurrent migrations",
				Reason:     "every run starts with the tables and rows that one copy's migration has left",
				Faults:     append([]string{experiment.Contention.Test.ID}, evidence.Interruptions...),
				Assumption: "no migration stops halfway or meets another copy"}))
			return true
		}
		// It drops what it finds, or repeats the whole start-up, wherever the migration is taken to end.
		if d.built().Wipes && len(m.startUp) > 0 && end >= m.end() {
			break
		}
	}
	return false
}

// adoptRebuild has the start-up played back to each copy.
func (d *discovery) adoptRebuild(m migration) bool {
	onlyTruncates := !m.has(database.Drop) && !m.has(database.Define)
	// A job that only empties a table may do so as a part of its work.
	if len(m.startUp) == 0 || onlyTruncates && len(m.first.Exchanges) == 0 && !m.has(database.Insert) {
		return false
	}
	rebuilt, works := d.restartAt(&m, m.end(), m.rebuild)
	gap := d.migrationGap(m, runner.Gap{What: "a start or stop beside other copies",
		Reason: "the program changes the schema or empties tables whenever it starts, which may wipe the others' data, " +
			"or fail if two do it at once. Every run begins with the result, and those statements are answered but not executed",
		Faults: []string{experiment.Contention.Test.ID, "client-restart", "sigterm"}, Assumption: "no copy starts beside another"})
	if !works || onlyTruncates && gap.Blocking {
		return false
	}
	d.Target = rebuilt
	d.Gaps = append(slices.Clip(d.Gaps), gap)
	return true
}

// covers reports whether a run ends as another does, and sends each kind of request that the other sends after some time.
func covers(r *runner.Run, other *runner.Run, after time.Duration) bool {
	missing := func(q *evidence.Request) bool { return q.Sent.At > after && !sends(r, q.Shape) }
	return r.Processes[0].Exit.Code == other.Processes[0].Exit.Code && !slices.ContainsFunc(other.Requests, missing)
}

func sends(r *runner.Run, shape string) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return q.Shape == shape })
}

// migrationGap says what goes untested: the usual, or else more than a migration, which rules out a pass.
func (d *discovery) migrationGap(m migration, usual runner.Gap) runner.Gap {
	isElsewhere := func(q *evidence.Request) bool { return !slices.Contains(m.servers, q.Server) && q.Sent.At < m.over }
	firstChange := m.over
	if i := slices.IndexFunc(m.statements, statement.changesSchema); i >= 0 {
		firstChange = m.statements[i].request.Sent.At
	}
	changesRows := func(s statement) bool { return s.changesRows() && s.request.Sent.At < firstChange && !s.request.Failed }
	actsElsewhere := func(q *evidence.Request) bool {
		return isElsewhere(q) && q.Has(evidence.Write) && !sends(m.restart, q.Shape)
	}
	locksElsewhere := func(q *evidence.Request) bool {
		return isElsewhere(q) && slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool {
			return e.Kind == evidence.Grant && e.Claim.Conditional && !(e.Claim.Ended.Happened() && e.Claim.Ended.At < firstChange)
		})
	}
	var sign string
	switch {
	case d.worksOnRequest(m):
		return usual
	case slices.ContainsFunc(m.statements, changesRows):
		sign = "changes rows before it changes the schema"
	case slices.ContainsFunc(m.first.Requests, locksElsewhere):
		sign = "changes the schema under a lock on another server"
	case slices.ContainsFunc(m.first.Requests, actsElsewhere):
		sign = "also writes to another server when it changes the schema"
	case !slices.ContainsFunc(m.restart.Requests, (*evidence.Request).WritesData):
		sign = "writes nothing once it has changed the schema"
	default:
		return usual
	}
	return runner.Gap{What: "the work up to the program's last schema change", Blocking: true,
		Reason: "it " + sign + ", which only its first start does; if that is a migration, run it with --setup"}
}

// worksOnRequest reports whether a service has finished its migration before its first request, and that request
// writes data or is one of a race. The test is then about the request, unless the user has named a lock of the start-up.
func (d *discovery) worksOnRequest(m migration) bool {
	if len(m.first.Exchanges) == 0 || firstVisit(m.first).At <= m.over {
		return false
	}
	takesNamedLock := func(q *evidence.Request) bool { return q.Sent.At <= m.over && q.UsesLock(d.Program.Lock.Match) }
	works := func(q *evidence.Request) bool { return q.WritesData() && m.restart.ExchangeAt(q.Client, q.Sent) != nil }
	return !slices.ContainsFunc(m.first.Requests, takesNamedLock) && (d.Raced || slices.ContainsFunc(m.restart.Requests, works))
}
