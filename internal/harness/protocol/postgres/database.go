// Package postgres is PostgreSQL as a product of package sqldb.
//
// The server itself is the source: pg_locks shows the advisory locks, a row
// security policy reports reads, and a trigger reports changes (observe.sql).
// docs/reference/sql-databases.md describes the keys under which they appear.
package postgres

import (
	_ "embed"
	"strings"

	"locksim/internal/fault"
	"locksim/internal/harness/protocol/postgres/wire"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/sqltext"
	"locksim/internal/harness/protocol/sqldb/stepped"
	"locksim/internal/simulator/database"
)

const (
	// machine is the server's name in a run, and also its host and database name.
	machine = database.PostgresName
	// role is the user of every session of a program.
	role = "app"
)

// Product is PostgreSQL.
var Product = &sqldb.Product{
	Name:          machine,
	Title:         recipe.Name,
	Resource:      database.Postgres{}.With,
	Start:         start,
	Decode:        decode,
	Split:         sqltext.Split,
	LockPrefix:    "advisory-lock:",
	LockArguments: advisoryArguments,
	Unlocks:       []string{"pg_advisory_unlock", "pg_advisory_unlock_shared"},
	WaitErrors:    []fault.Mode{fault.Deadlock},
	ShutdownNotice: wire.New(wire.ErrorResponse, "SFATAL", "VFATAL", "C57P01",
		"Mterminating connection due to administrator command", "").Bytes(),
	Races: sqldb.DeclareRaces(sqldb.OppositeLocks, sqldb.UnsortedLocks, sqldb.OtherIndex, sqldb.CommitOrder, sqldb.ScatteredIDs,
		sqldb.DividedBatch, sqldb.BriefLock, sqldb.ParentLock, sqldb.UnsortedInserts, sqldb.RowByRow,
		sqldb.SharedRow, sqldb.Collation, sqldb.TimeZone, sqldb.WidePredicate, sqldb.CoarseVersion, sqldb.MillisecondVersion,
		sqldb.RoundedLease, sqldb.FloatTime, sqldb.TextOrder, sqldb.ConvertedTime, sqldb.DaylightSaving,
		sqldb.UncommittedNextval, sqldb.UncommittedID, sqldb.UnseenLock, sqldb.LateRelease,
		sqldb.EarlyTime, sqldb.UnstablePages, sqldb.ArbitraryRow, sqldb.InvisibleConflict, sqldb.TiedTime, sqldb.TimeAsKey,
		sqldb.BeyondBatch, sqldb.ShiftedPages, sqldb.TiedCursor, sqldb.GrowingValue,
		sqldb.CalendarLease, sqldb.UUIDOrder, sqldb.EarlyDraw, sqldb.LostSetting, sqldb.FrozenTime, sqldb.UnsortedAggregate,
		sqldb.StillClock, sqldb.SplitDecision, sqldb.DividedLocks, sqldb.CaseFolding, sqldb.WrappingToken,
		sqldb.ArbitraryPick, sqldb.UIDToken, sqldb.LockRowID, sqldb.StoredConnectionID),
}

func advisoryArguments(sql string) string {
	_, function, _ := strings.Cut(strings.ToLower(sql), "_advisory_")
	_, rest, _ := strings.Cut(function, "(")
	arguments, _, _ := strings.Cut(rest, ")")
	return strings.ReplaceAll(arguments, " ", "")
}

var (
	//go:embed step.c.txt
	library string
	//go:embed seams.c.txt
	seams string
	//go:embed supervise.sh
	supervisor string
)

var recipe = stepped.Recipe{
	Name:     "PostgreSQL",
	Folder:   "locksim-postgres-",
	Programs: []string{"postgres", "initdb"},
	Variable: "LOCKSIM_POSTGRES",
	Usual:    []string{"/usr/lib/postgresql/??/bin", "/usr/pgsql-??/bin", "/usr/local/pgsql/bin"},
	Install:  "version 14 or later; install it (apt install postgresql)",
	Library:  library + seams,
	Script:   supervisor,
	// These turn off TCP, durability, and all work outside the backends.
	Settings: []string{
		"--listen_addresses=", "--port=5432", "--fsync=off", "--full_page_writes=off", "--wal_level=minimal", "--max_wal_senders=0",
		"--autovacuum=off", "--track_counts=off", "--jit=off", "--max_worker_processes=0", "--max_parallel_workers_per_gather=0",
		"--max_parallel_maintenance_workers=0", "--checkpoint_timeout=1d", "--bgwriter_lru_maxpages=0",
		"--shared_buffers=16MB", "--shared_preload_libraries=plpgsql", "--log_min_messages=log",
	},
	Ready:  "ready to accept connections",
	Socket: ".s.PGSQL.5432",
}
