// Package mongodb is MongoDB as a product of package sqldb: a collection is a table, and each leaf of a document a column.
//
// The server is an unmodified mongod that gets one command at a time, and none that would block. It never sees virtual time:
// package dialect puts that into the commands, and this package expires documents and transactions. A query before and after
// each write shows what that has changed. docs/guide/mongodb.md describes the keys under which documents appear.
package mongodb

import (
	_ "embed"

	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/stepped"
	"locksim/internal/simulator/database"
)

const (
	// machine is the server's name in a run, and also its host name.
	machine = database.MongoDBName
	port    = "27017"
	// replicaSet is the name that most connection strings use. A driver does not tell which one it expects.
	replicaSet = "rs0"
	// socket is the server's only address, within its folder.
	socket = "./mongod.sock"
)

// Product is MongoDB.
var Product = &sqldb.Product{
	Name:          machine,
	Title:         recipe.Name,
	Resource:      database.MongoDB{}.With,
	Start:         start,
	LockPrefix:    "named-lock:",
	LockArguments: func(string) string { return "" },
	YieldsInScans: true,
	Races: sqldb.DeclareRaces(sqldb.TornRead, sqldb.WriteConflict, sqldb.CommitOrder,
		sqldb.CoarseVersion, sqldb.MillisecondVersion, sqldb.RoundedLease, sqldb.TextOrder, sqldb.SweptFence, sqldb.UnseenRead,
		sqldb.TiedTime, sqldb.TimeAsKey, sqldb.UIDToken, sqldb.StoredConnectionID,
		sqldb.CalendarLease, sqldb.UUIDOrder, sqldb.EarlyStamp, sqldb.BackwardStamp),
	Reloads: true,
}

//go:embed supervise.sh
var supervisor string

var recipe = stepped.Recipe{
	Name:     "MongoDB",
	Folder:   "locksim-mongodb-",
	Programs: []string{"mongod"},
	Variable: "LOCKSIM_MONGODB",
	Usual:    []string{"/opt/mongodb/bin"},
	Install:  "version 8.0 or later; install it (micromamba create -p /opt/mongodb -c conda-forge mongodb=8.0)",
	Script:   supervisor,
	// These turn off TCP, durability, what depends on real time, and the plan cache, by which one run would affect the next.
	Settings: []string{
		"--bind_ip", socket, "--nounixsocket", "--replSet", replicaSet, "--oplogSize", "64", "--quiet", "--noscripting",
		"--slowms", "3600000", "--wiredTigerCacheSizeGB", "0.25",
		"--wiredTigerEngineConfigString", "checkpoint_sync=false,log=(prealloc=false,file_max=10MB),transaction_sync=(method=none)",
		"--setParameter", "diagnosticDataCollectionEnabled=false", "--setParameter", "ttlMonitorEnabled=false",
		"--setParameter", "transactionLifetimeLimitSeconds=86400", "--setParameter", "maxTransactionLockRequestTimeoutMillis=30000",
		"--setParameter", "cursorTimeoutMillis=86400000", "--setParameter", "minSnapshotHistoryWindowInSeconds=0",
		"--setParameter", "internalQueryDisablePlanCache=true",
	},
	Ready:  "Waiting for connections",
	Socket: socket,
}
