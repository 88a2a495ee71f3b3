package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/harness"
	"locksim/internal/harness/protocol/sqldb/schemafile"
	"locksim/internal/simulator/database"
)

// databaseFlags are the flags of simrun test that add a real database. Each product has one of its name.
type databaseFlags struct {
	invariants []string
	// database is nil until the schema has been read. That is done once, since the file may be a pipe.
	database database.Resource
	warn     func(format string, args ...any)
	topologyFlags
}

func databaseNames() []string { return slices.Sorted(maps.Keys(harness.Databases)) }

func (d *databaseFlags) flags(f *pflag.FlagSet) {
	for _, name := range databaseNames() {
		f.StringArray(name, nil, fmt.Sprintf("add a private %s server with the tables and rows of a SQL `FILE` or a folder of migrations, "+
			"or an %s one; may be repeated", harness.Databases[name].Title, emptySchema))
	}
	f.StringArrayVar(&d.invariants, "invariant", nil, "with a database: a `QUERY` that must return true after each run; may be repeated")
	d.topologyFlags.flags(f)
}

// readDatabase reads the schema and tries it on a server, if the flags ask for a database.
func (d *databaseFlags) readDatabase(f *pflag.FlagSet) error {
	given := slices.DeleteFunc(databaseNames(), func(name string) bool { return !f.Changed(name) })
	setup, err := d.topology(f, strings.Join(given, ""))
	switch {
	case len(given) > 1:
		return usage("--%s: want one of them", strings.Join(given, " and --"))
	case err != nil:
		return err
	case len(given) == 0 && len(d.invariants) > 0:
		return usage("--invariant: want a schema file too, such as --postgres schema.sql or --mysql schema.sql")
	case len(given) == 0:
		return nil
	case slices.ContainsFunc(d.invariants, func(query string) bool { return strings.TrimSpace(query) == "" }):
		return usage("--invariant: want a query, such as 'SELECT min(balance) >= 0 FROM accounts'")
	}
	name, files := given[0], f.Lookup(given[0]).Value.(pflag.SliceValue).GetSlice()
	if slices.Contains(files, "") {
		return usage("--%s: want a schema file, such as --%[1]s schema.sql", name)
	}
	reader := schemafile.Reader{Decode: harness.Databases[name].Decode}
	reader.Skipped = func(path, why string) { d.warn("%s is left out: %s", path, why) }
	schema, err := reader.Read(slices.DeleteFunc(slices.Clone(files), isEmptySchema))
	if err != nil {
		return usage("--%s: %v", name, err)
	}
	tablesComeLater := schema == "" || f.Changed("setup")
	setup.Schema, setup.Invariants = schema, d.invariants
	if err := d.use(name, setup, tablesComeLater); err != nil {
		if len(files) > 1 { // The error names the file.
			return usage("--%s: %v", name, err)
		}
		return usage("--%s %s: %v", name, files[0], err)
	}
	return nil
}

// use chooses a database, if that can be started. An invariant on tables that come later is first tried in a run.
func (d *databaseFlags) use(name string, setup database.Setup, tablesComeLater bool) error {
	product, checked := harness.Databases[name], setup
	if tablesComeLater {
		checked.Invariants = nil
	}
	err := product.Check(checked)
	if err == nil {
		d.database = product.Resource(setup)
	}
	return err
}

// emptySchema stands for a schema file without any statement.
const emptySchema = "empty"

func isEmptySchema(path string) bool {
	info, err := os.Stat(path)
	return path == emptySchema && (err != nil || info.IsDir())
}
