package discover

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// This file tells what the worker's last run has done to the schemas of the databases.

func (d *discovery) builtOn(server string) database.Built {
	if d.ctx.Err() == nil {
		if found := database.Find(d.World(), server); found != nil {
			return found.Built
		}
	}
	return database.Built{}
}

// built takes all databases for one, because a start-up is over only when it has migrated the last. The result has no Schema.
func (d *discovery) built() (all database.Built) {
	var lastChange time.Duration
	for _, db := range d.Databases() {
		b := d.builtOn(db.Name())
		all.Refused, all.Wipes = all.Refused || b.Refused, all.Wipes || b.Wipes
		all.Statements, all.Checkpoints = append(all.Statements, b.Statements...), append(all.Checkpoints, b.Checkpoints...)
		all.Constrained = append(all.Constrained, b.Constrained...)
		if len(b.Checkpoints) > 0 {
			lastChange = max(lastChange, b.Checkpoints[0])
		}
	}
	slices.SortStableFunc(all.Statements, func(a, b *database.Statement) int { return a.Sent - b.Sent })
	slices.Sort(all.Checkpoints)
	all.Checkpoints = slices.DeleteFunc(all.Checkpoints, func(at time.Duration) bool { return at < lastChange })
	return all
}

// withBuiltSchemas returns the target that begins with what the run has built.
func (d *discovery) withBuiltSchemas() runner.Target {
	return d.WithDatabases(func(server string, s *database.Setup) { s.Schema = cmp.Or(d.builtOn(server).Schema, s.Schema) })
}

// building returns the target in which the schemas of some databases may change.
func (d *discovery) building(servers []string) runner.Target {
	return d.WithDatabases(func(server string, s *database.Setup) { s.Building = slices.Contains(servers, server) })
}

// migrated returns the databases whose schemas the run has changed, or has tried to.
func (d *discovery) migrated() (servers []string) {
	changesSchema := func(s *database.Statement) bool { return statement{Statement: s}.changesSchema() }
	for _, db := range d.Databases() {
		if b := d.builtOn(db.Name()); b.Refused || b.Wipes || len(b.Checkpoints) > 0 || slices.ContainsFunc(b.Statements, changesSchema) {
			servers = append(servers, db.Name())
		}
	}
	return servers
}
