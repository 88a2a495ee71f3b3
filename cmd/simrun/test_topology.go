package main

import (
	"slices"
	"time"

	"github.com/spf13/pflag"

	"locksim/internal/simulator/database"
	"locksim/models/redis"
)

const (
	// defaultSQLLag is that of a healthy standby in a busy moment.
	defaultSQLLag = time.Second
	// minSQLLag outlasts the way of a commit's reply. A shorter lag would lose nothing that a client has seen, and pass for safe.
	minSQLLag = 10 * time.Millisecond
)

// topologyFlags are the flags of simrun test that put a pooler before a real database, or a standby behind it.
type topologyFlags struct {
	pooler      string
	sqlFailover bool
}

func (t *topologyFlags) flags(f *pflag.FlagSet) {
	f.StringVar(&t.pooler, "pooler", "", "with --postgres: connect through a pooler such as PgBouncer; the only `MODE` is transaction")
	f.BoolVar(&t.sqlFailover, "sql-failover", false, "with a database: fail over to a standby that lacks the commits of the last --lag (1s)")
}

// topology returns the part of the setup that the flags describe. Products holds the SQL databases of the test.
func (t *topologyFlags) topology(f *pflag.FlagSet, products []string) (setup database.Setup, err error) {
	setup = database.Setup{Pooler: t.pooler, Standby: t.sqlFailover}
	if t.sqlFailover {
		setup.Lag = defaultSQLLag
	}
	if t.sqlFailover && f.Changed("lag") {
		lag := f.Lookup("lag").Value.String()
		setup.Lag, err = time.ParseDuration(lag)
		if err != nil || setup.Lag != 0 && setup.Lag < minSQLLag {
			return setup, usage("--lag %s: with --sql-failover, want %v or more, or 0s for a synchronous standby", lag, minSQLLag)
		}
	}
	switch {
	case f.Changed("pooler") && t.pooler != database.TransactionMode:
		err = usage("--pooler %q: want %s; for session mode, leave the flag out", t.pooler, database.TransactionMode)
	case t.pooler != "" && !slices.Contains(products, database.PostgresName):
		err = usage("--pooler: want it with PostgreSQL, such as --postgres schema.sql")
	case t.sqlFailover && len(products) == 0:
		err = usage("--sql-failover: want a database too, such as --postgres schema.sql or --mysql schema.sql")
	}
	return setup, err
}

// describesRedis reports whether a flag is given for Redis. A database's standby shares --lag with Redis's replicas.
func (s *serverFlags) describesRedis(name string) bool {
	return s.set.Changed(name) && (name != "lag" || !s.sqlFailover || s.single.Replicas > 0)
}

func (s *serverFlags) singleRedis() redis.SetNX {
	single := s.single
	if !s.describesRedis("lag") {
		single.Lag = 0
	}
	return single
}
