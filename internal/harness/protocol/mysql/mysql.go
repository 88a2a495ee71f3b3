// Package mysql is MySQL as a product of package sqldb.
//
// The server itself is the source: performance_schema shows the named locks and the waits, triggers
// report changes, and a condition that is added to each query reports reads. docs/reference/sql-databases.md describes
// the keys under which they appear.
package mysql

import (
	_ "embed"

	"locksim/internal/fault"
	"locksim/internal/harness/protocol/mysql/dialect"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/stepped"
	"locksim/internal/simulator/database"
)

const (
	// machine is the server's name in a run, and also its host name.
	machine = database.MySQLName
	port    = "3306"
	// user is that of every session of a program, and the name of the database unless the schema chooses another.
	user = "app"
)

// Product is MySQL.
var Product = &sqldb.Product{
	Name:            machine,
	Title:           recipe.Name,
	Resource:        database.MySQL{}.With,
	Start:           start,
	Decode:          dialect.Decode,
	Split:           dialect.Split,
	LockPrefix:      "named-lock:",
	LockArguments:   dialect.LockName,
	Unlocks:         []string{"release_lock"},
	HidesLockedRows: true,
	WaitErrors:      []fault.Mode{fault.Deadlock, fault.LockWait},
	Races: sqldb.DeclareRaces(sqldb.TornRead, sqldb.OppositeLocks, sqldb.Reinsertion, sqldb.GuardedInsert, sqldb.CommitOrder,
		sqldb.PurgedRow, sqldb.DividedBatch, sqldb.BriefLock, sqldb.ParentLock, sqldb.EarlyRelease, sqldb.UnsortedInserts,
		sqldb.RowByRow, sqldb.UniqueGaps, sqldb.IndexOrder, sqldb.RolledBackKey, sqldb.WideScan, sqldb.SharedRow, sqldb.TimeZone,
		sqldb.CoarseVersion, sqldb.MillisecondVersion, sqldb.RoundedLease, sqldb.LostTransaction, sqldb.UnsortedLocks, sqldb.ScatteredIDs,
		sqldb.UncommittedID, sqldb.BriefScan, sqldb.FloatTime, sqldb.TextOrder, sqldb.UnseenRead, sqldb.UnseenLock,
		sqldb.ConvertedTime, sqldb.LateRelease, sqldb.UnstablePages, sqldb.ArbitraryRow, sqldb.TiedTime, sqldb.TimeAsKey,
		sqldb.BeyondBatch, sqldb.ShiftedPages, sqldb.TiedCursor, sqldb.GrowingValue, sqldb.PassedRow,
		sqldb.UUIDOrder, sqldb.EarlyStamp, sqldb.BackwardStamp, sqldb.LostSetting, sqldb.UnsortedAggregate, sqldb.DaylightSaving,
		sqldb.LockUpgrade, sqldb.StillClock, sqldb.SplitDecision, sqldb.ArbitraryPick, sqldb.UIDToken, sqldb.LockRowID,
		sqldb.StoredConnectionID, sqldb.HalfSeenCommit),
}

var (
	//go:embed step.c.txt
	library string
	//go:embed supervise.sh
	supervisor string
)

var recipe = stepped.Recipe{
	Name:     "MySQL",
	Folder:   "locksim-mysql-",
	Programs: []string{"mysqld"},
	Variable: "LOCKSIM_MYSQL",
	Usual:    []string{"/usr/sbin", "/usr/local/mysql/bin"},
	Install:  "version 8.4 or later; install it (micromamba create -p /opt/mysql -c conda-forge mysql-server=8.4)",
	Library:  library,
	Script:   supervisor,
	// These turn off TCP, durability, and as much as possible of the work outside the connections' threads.
	Settings: []string{
		"--skip-networking", "--mysqlx=0", "--tls-version=", "--auto-generate-certs=0", "--secure-file-priv=NULL",
		"--sha256-password-auto-generate-rsa-keys=0", "--caching-sha2-password-auto-generate-rsa-keys=0",
		"--skip-log-bin", "--event-scheduler=DISABLED", "--thread-cache-size=0", "--default-time-zone=+00:00", "--max-connections=1000",
		"--innodb-buffer-pool-size=64M", "--innodb-lru-scan-depth=100", "--innodb-log-buffer-size=2M", "--innodb-redo-log-capacity=8M",
		"--innodb-doublewrite=0", "--innodb-flush-log-at-trx-commit=0", "--innodb-flush-method=nosync", "--innodb-use-native-aio=0",
		"--innodb-file-per-table=0", "--innodb-log-writer-threads=0", "--innodb-stats-persistent=0", "--innodb-buffer-pool-load-at-startup=0",
		"--performance-schema-instrument=%=OFF", "--performance-schema-instrument=wait/lock/metadata/sql/mdl=ON",
		"--performance-schema-instrument=wait/io/table/sql/handler=COUNTED", "--performance-schema-instrument=transaction=COUNTED",
		"--performance-schema-digests-size=0", "--performance-schema-error-size=0",
		"--performance-schema-accounts-size=0", "--performance-schema-hosts-size=0", "--performance-schema-users-size=0",
		"--performance-schema-events-statements-history-size=0", "--performance-schema-events-statements-history-long-size=0",
		"--performance-schema-events-stages-history-long-size=0", "--performance-schema-events-waits-history-long-size=0",
		"--performance-schema-events-transactions-history-long-size=0",
	},
	Ready:  "ready for connections",
	Socket: "socket",
}
