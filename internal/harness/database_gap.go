package harness

import (
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// databaseGap returns what cannot be tested of a real database.
func databaseGap(db database.Resource) runner.Gap {
	if db.Name() == database.MongoDBName {
		return runner.Gap{What: "MongoDB failover and reads from secondaries",
			Reason: "the replica set has one member, so no write is rolled back and no read is stale, whatever their concerns; " +
				"a standalone server loses its last writes in a crash, unless they have j: true",
			Faults: evidence.Crashes, Assumption: "MongoDB is no standalone server"}
	}
	const restart = "a restart ends all sessions but keeps every commit"
	title := Databases[db.Name()].Title
	if db.Setup().Standby {
		return runner.Gap{What: title + " crash recovery", Reason: restart}
	}
	return runner.Gap{What: title + " failover and crash recovery", Reason: "there is no standby (use --sql-failover), and " + restart}
}

// standbyGaps returns what a standby without lag leaves out: both databases acknowledge a commit that has stopped waiting for it.
func standbyGaps(db database.Resource) []runner.Gap {
	if setup := db.Setup(); !setup.Standby || setup.Lag > 0 {
		return nil
	}
	reason := "a commit that a client or an operator cancels during that wait succeeds with a warning"
	if db.Name() == database.MySQLName {
		reason = "semisynchronous replication turns asynchronous after its timeout, 10 s by default"
	}
	return []runner.Gap{{What: "a commit that stops waiting for a stalled standby",
		Reason: reason + ", and a failover then loses what was not replicated; test with a --lag too",
		Faults: []string{"failover", "together"}, Assumption: "every commit waits for the standby"}}
}
