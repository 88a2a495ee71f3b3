package main

import (
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/base/textfile"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/protocol/postgres"
	"locksim/internal/simulator/database"
)

// postgresFlags is the PostgreSQL server that simrun test adds to a deployment.
type postgresFlags struct {
	file string
	database.Postgres
	loaded bool
}

func (d *postgresFlags) flags(f *pflag.FlagSet) {
	f.StringVar(&d.file, "postgres", "", "add a private PostgreSQL server with the tables and rows of the SQL `FILE`; see docs/POSTGRES.md")
	f.StringArrayVar(&d.Invariants, "invariant", nil, "with --postgres: a `QUERY` that must return true after each run; may be repeated")
}

// addTo adds the server to a target, if the flags ask for one.
func (d *postgresFlags) addTo(target *explore.Target, f *pflag.FlagSet) error {
	if d.file == "" {
		if f.Changed("postgres") || f.Changed("invariant") {
			return usage("--postgres: want a schema file, such as --postgres schema.sql; --invariant needs one too")
		}
		return nil
	}
	if err := d.load(); err != nil {
		return err
	}
	target.Resources = append(target.Resources, d.Postgres)
	target.Gaps = append(target.Gaps, explore.Gap{What: "PostgreSQL failover and crash recovery",
		Reason: "there is no standby, and a restart ends all sessions but keeps every commit"})
	return nil
}

// load reads the schema once, since the file may be a pipe, and tries it on a server.
func (d *postgresFlags) load() (err error) {
	if d.loaded {
		return nil
	}
	for _, invariant := range d.Invariants {
		if strings.TrimSpace(invariant) == "" {
			return usage("--invariant: want a query, such as 'SELECT min(balance) >= 0 FROM accounts'")
		}
	}
	if d.Schema, err = textfile.ReadFile(d.file); err != nil {
		return usage("--postgres: %v", err)
	}
	if err := postgres.Check(d.Postgres); err != nil {
		return usage("--postgres %s: %v", d.file, err)
	}
	d.loaded = true
	return nil
}
