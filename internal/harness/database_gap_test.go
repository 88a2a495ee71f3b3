package harness_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

func TestFailoverOfADatabaseIsNotTestedWithoutAStandby(t *testing.T) {
	without := harness.Deployment{Databases: []database.Resource{database.MySQL{}}}.Target(process.Program{}).Gaps[0]
	require.Contains(t, without.What, "failover")
	require.Contains(t, without.Reason, "--sql-failover")
	with := harness.Deployment{Databases: []database.Resource{database.MySQL{Standby: true}}}.Target(process.Program{}).Gaps[0]
	require.Equal(t, "MySQL crash recovery", with.What)
}

func TestCrashOfMongoDBAssumesAReplicaSet(t *testing.T) {
	gap := harness.Deployment{Databases: []database.Resource{database.MongoDB{}}}.Target(process.Program{}).Gaps[0]
	require.Equal(t, "MongoDB is no standalone server", gap.Assumption)
	require.Contains(t, gap.Faults, "power-loss")
}

func TestStandbyWithoutLagAssumesThatEveryCommitWaits(t *testing.T) {
	gapsOf := func(db database.Resource) []runner.Gap {
		return harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{}).Gaps[1:]
	}
	for cause, db := range map[string]database.Resource{
		"cancels": database.Postgres{Standby: true}, "semisynchronous": database.MySQL{Standby: true},
	} {
		gaps := gapsOf(db)
		require.Len(t, gaps, 1)
		require.Contains(t, gaps[0].Reason, cause)
		require.Contains(t, gaps[0].Faults, "failover")
	}
	require.Empty(t, gapsOf(database.Postgres{Standby: true, Lag: time.Second}))
	require.Empty(t, gapsOf(database.Postgres{}))
}
