package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/harness"
	"locksim/internal/harness/protocol/mongodb"
	"locksim/internal/harness/protocol/sqldb/schemafile"
	"locksim/internal/simulator/database"
)

// databaseFlags are the flags of simrun test that add real databases. Each product has one of its name.
type databaseFlags struct {
	invariants []string
	mongodb    bool
	// databases is nil until the schemas have been read. That is done once, since a file may be a pipe.
	databases []database.Resource
	// unplaced holds the invariants that are in none of them yet.
	unplaced []string
	warn     func(format string, args ...any)
	topologyFlags
}

func databaseNames() []string { return slices.Sorted(maps.Keys(harness.Databases)) }

func (d *databaseFlags) flags(f *pflag.FlagSet) {
	for _, name := range databaseNames() {
		f.StringArray(name, nil, fmt.Sprintf("add a private %s server with the tables and rows of a SQL `FILE` or a folder of migrations, "+
			"or with none for the word %q; may be repeated", harness.Databases[name].Title, emptySchema))
	}
	f.BoolVar(&d.mongodb, "mongodb", false, "add a private, empty MongoDB server; --setup fills it")
	f.StringArrayVar(&d.invariants, "invariant", nil, "with a database: a `QUERY` that must return true after each run; may be repeated")
	d.topologyFlags.flags(f)
}

// readDatabases reads the schema of each database that the flags ask for, and tries it on a server.
func (d *databaseFlags) readDatabases(f *pflag.FlagSet) error {
	given := slices.DeleteFunc(databaseNames(), func(name string) bool { return !f.Changed(name) })
	if d.mongodb && d.sqlFailover && len(given) == 0 {
		return usage("--sql-failover: want it with --postgres or --mysql; a failover of MongoDB cannot be tested")
	}
	topology, err := d.topology(f, given)
	if err != nil {
		return err
	}
	invariants, err := d.sortInvariants(given)
	if err != nil {
		return err
	}
	var databases []database.Resource
	for _, name := range given {
		setup := topology
		setup.Invariants = invariants[name]
		if name != database.PostgresName {
			setup.Pooler = ""
		}
		db, err := d.readSQL(f, name, setup)
		if err != nil {
			return err
		}
		databases = append(databases, db)
	}
	// The test places them after its set-up, but bad usage is best told now.
	if !slices.ContainsFunc(databases, func(db database.Resource) bool { return tablesComeLater(f, db.Setup()) }) {
		if _, err := harness.PlaceInvariants(databases, invariants[""]); err != nil {
			return usage("%v", err)
		}
	}
	if d.mongodb {
		if err := mongodb.Product.Check(database.Setup{}); err != nil {
			return usage("--mongodb: %v", err)
		}
		databases = append(databases, database.MongoDB{})
	}
	d.databases, d.unplaced = databases, invariants[""]
	return nil
}

// invariantServer matches the server before a query. No query begins with a word and a colon.
var invariantServer = regexp.MustCompile(`^\s*(\w+):\s*`)

// sortInvariants returns the queries for each of the given SQL databases, and under "" those that could be for either.
func (d *databaseFlags) sortInvariants(given []string) (map[string][]string, error) {
	sorted := map[string][]string{}
	for _, query := range d.invariants {
		server := ""
		if match := invariantServer.FindStringSubmatch(query); match != nil {
			server, query = match[1], query[len(match[0]):]
		} else if len(given) == 1 {
			server = given[0]
		}
		switch {
		case server == database.MongoDBName, len(given) == 0 && d.mongodb:
			return nil, usage("--invariant is a SQL query: for MongoDB, want a program that checks the data, as in --check check.js")
		case len(given) == 0:
			return nil, usage("--invariant: want a schema file too, such as --postgres schema.sql or --mysql schema.sql")
		case server != "" && !slices.Contains(given, server):
			return nil, usage("--invariant: the test has no database %q: want %s", server, strings.Join(given, " or "))
		case strings.TrimSpace(query) == "":
			return nil, usage("--invariant: want a query, such as 'SELECT min(balance) >= 0 FROM accounts'")
		}
		sorted[server] = append(sorted[server], query)
	}
	return sorted, nil
}

// readSQL returns a SQL database with the schema that its flag names, if that can be started.
func (d *databaseFlags) readSQL(f *pflag.FlagSet, name string, setup database.Setup) (db database.Resource, err error) {
	product, files := harness.Databases[name], f.Lookup(name).Value.(pflag.SliceValue).GetSlice()
	if slices.Contains(files, "") {
		return nil, usage("--%s: want a schema file, such as --%[1]s schema.sql", name)
	}
	reader := schemafile.Reader{Decode: product.Decode}
	reader.Skipped = func(path, why string) { d.warn("%s is left out: %s", path, why) }
	reader.Recognized = d.tellMigrations
	setup.Schema, err = reader.Read(slices.DeleteFunc(slices.Clone(files), isEmptySchema))
	if err != nil {
		return nil, usage("--%s: %v", name, err)
	}
	checked := setup
	if tablesComeLater(f, setup) { // An invariant on them is first tried in a run.
		checked.Invariants = nil
	}
	switch err := product.Check(checked); {
	case err == nil:
		return product.Resource(setup), nil
	case len(files) > 1: // The error names the file.
		return nil, usage("--%s: %v", name, err)
	default:
		return nil, usage("--%s %s: %v", name, files[0], err)
	}
}

func (d *databaseFlags) tellMigrations(folder, tool string, files []string) {
	const mostListed = 4
	how, list := "in the order of its names", strings.Join(files, ", ")
	if tool != "" {
		how = "as by " + tool
	}
	if len(files) > mostListed {
		list = fmt.Sprintf("%d files, from %s to %s", len(files), files[0], files[len(files)-1])
	}
	d.warn("%s is applied %s: %s", folder, how, list)
}

func tablesComeLater(f *pflag.FlagSet, setup database.Setup) bool {
	return setup.Schema == "" || f.Changed("setup")
}

// emptySchema stands for a schema file without any statement.
const emptySchema = "empty"

func isEmptySchema(path string) bool {
	info, err := os.Stat(path)
	return path == emptySchema && (err != nil || info.IsDir())
}
