package main

import (
	"locksim/internal/harness/protocol/mongodb"
	"locksim/internal/simulator/database"
)

// useMongoDB chooses MongoDB as the database, if that can be started.
func (s *serverFlags) useMongoDB() error {
	for _, name := range databaseNames() {
		if s.set.Changed(name) {
			return usage("--mongodb and --%s: want one of them", name)
		}
	}
	switch {
	case len(s.invariants) > 0:
		return usage("--invariant is a SQL query: with --mongodb, want a program that checks the data, as in --check check.js")
	case s.sqlFailover:
		return usage("--sql-failover: want it with --postgres or --mysql; a failover of MongoDB cannot be tested")
	}
	if _, err := s.topology(s.set, database.MongoDBName); err != nil {
		return err
	}
	if err := mongodb.Product.Check(database.Setup{}); err != nil {
		return usage("--mongodb: %v", err)
	}
	s.database = database.MongoDB{}
	return nil
}
