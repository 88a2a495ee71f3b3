// Package harness is "simrun test". This package conducts a test for the command, for package program and for a
// saved run alike. The packages below it pass data one way:
//
//	guest       a runtime yields a program's bytes and call sites
//	protocol    a protocol turns them into effects on a server
//	process     joins the two, and follows the program's holds
//	evidence    records all that
//	outcome     compares a run with the serial ones
//	judge       finds the harms of a run, and decides whose fault each is
//	rules       name them
//	runner      simulates a case
//	discover    learns what the program does without faults
//	plan        chooses the cases
//	explore     runs them within a budget, and collects the findings
//	testreport  decides the result, and writes it
package harness

import (
	"reflect"
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mysql"
	"locksim/internal/harness/protocol/postgres"
	redisprotocol "locksim/internal/harness/protocol/redis"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/models"
	"locksim/models/etcd"
	"locksim/models/kubernetes"
	"locksim/models/redis"
	"locksim/models/resource"
)

// Deployment is the servers that a program runs against.
type Deployment struct {
	// System provides the servers of the lock. The program brings its own client.
	System models.System
	// Cluster makes Redis a Cluster with one shard.
	Cluster bool
	// RedisVersion makes Redis refuse the commands of later releases, unless it is empty.
	RedisVersion string
	// StoreCheck is what the HTTP store checks on each write.
	StoreCheck resource.Check
	// Ensemble is a coordination service beside the system, or nil.
	Ensemble models.Resource
	// Databases holds the real databases beside the system, at most one of each product.
	Databases []database.Resource
	// Invariants holds those that have yet to find their database, because its tables come later. See [PlaceInvariants].
	Invariants []string
}

// Databases holds the SQL databases by name.
var Databases = map[string]*sqldb.Product{database.PostgresName: postgres.Product, database.MySQLName: mysql.Product}

// Target returns the target that runs a program in the deployment.
func (d Deployment) Target(program process.Program) runner.Target {
	store := resource.Plain("doc")
	store.Check, store.Reads = d.StoreCheck, d.StoreCheck == resource.AtLeast
	if d.Cluster {
		program.Protocol = append(slices.Clip(program.Protocol), "cluster")
	}
	if d.RedisVersion != "" {
		program.Protocol = append(slices.Clip(program.Protocol), redisprotocol.VersionSetting+"="+d.RedisVersion)
	}
	target := runner.Target{
		Program:      program,
		System:       d.System,
		Resources:    []models.Resource{store},
		OtherTraffic: !d.systemIs(etcd.Etcd{}, kubernetes.LeaderElection{}), // Consensus syncs every write.
	}
	if single, ok := d.System.(redis.SetNX); ok {
		target.Evicts = single.Eviction != redis.NoEviction
	}
	if d.Ensemble != nil {
		target.Resources = append(target.Resources, d.Ensemble)
	}
	for _, db := range d.Databases {
		target.Resources = append(target.Resources, db)
		target.Gaps = append(target.Gaps, databaseGap(db))
		target.Gaps = append(target.Gaps, standbyGaps(db)...)
		if db.Name() == database.PostgresName {
			target.OtherURL = postgres.LongURL
		}
	}
	return target
}

// systemIs reports whether the system has the type of one of the examples, or points to such a value.
func (d Deployment) systemIs(examples ...models.System) bool {
	actual := reflect.TypeOf(d.System)
	return slices.ContainsFunc(examples, func(example models.System) bool {
		return actual == reflect.TypeOf(example) || actual == reflect.PointerTo(reflect.TypeOf(example))
	})
}

// redisMitigations are the server settings that are re-tested, each on the faults that it addresses.
var redisMitigations = []struct {
	setting experiment.Setting
	faults  []*experiment.Class
}{
	{
		experiment.Setting{Name: "appendfsync always", Option: "persistence", Value: "always"},
		[]*experiment.Class{experiment.Restart, experiment.PowerLoss},
	},
	{
		experiment.Setting{Name: "maxmemory-policy noeviction", Option: "eviction", Value: "noeviction"},
		[]*experiment.Class{experiment.FullMemory},
	},
	{
		experiment.Setting{Name: "Server clocks that never jump", Option: "clock", Value: "monotonic"},
		[]*experiment.Class{experiment.ServerClockAhead, experiment.ServerClockBack},
	},
	{
		experiment.Setting{Name: "min-replicas-to-write 1", Option: "min-replicas", Value: "1"},
		[]*experiment.Class{experiment.SplitBrain},
	},
}

// Mitigations returns the changes that can be tested without editing the program.
func (d Deployment) Mitigations() []explore.Mitigation {
	list := []explore.Mitigation{{
		Name:   "Exit, or abort the connections, when the lease is over by your own clock",
		Faults: []*experiment.Class{experiment.Partition, experiment.Hang, experiment.ErrorOutage, experiment.LateReply},
		Apply:  func(t *runner.Target) { t.Program.Careful = true },
	}}
	if !d.systemIs(redis.SetNX{}, redis.Redlock{}) {
		return list
	}
	for _, m := range redisMitigations {
		changed, err := m.setting.Apply(d.System)
		if err != nil {
			continue // Redlock lacks some of the options.
		}
		list = append(list, explore.Mitigation{
			Name:   m.setting.Name + " (" + m.setting.Flag() + ")",
			Faults: m.faults,
			Apply:  func(t *runner.Target) { t.System = changed },
		})
	}
	return list
}
