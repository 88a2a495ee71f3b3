package main

import (
	"bufio"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/base/textfile"
	"locksim/internal/harness"
	"locksim/internal/harness/protocol/postgres/dump"
	"locksim/internal/simulator/database"
)

// databaseFlags are the flags of simrun test that add a real database. Each product has one of its name.
type databaseFlags struct {
	invariants []string
	// database is nil until the schema has been read. That is done once, since the file may be a pipe.
	database database.Resource
	topologyFlags
}

func databaseNames() []string { return slices.Sorted(maps.Keys(harness.Databases)) }

func (d *databaseFlags) flags(f *pflag.FlagSet) {
	for _, name := range databaseNames() {
		f.String(name, "", fmt.Sprintf("add a private %s server with the tables and rows of the SQL `FILE`, or an %s one",
			harness.Databases[name].Title, emptySchema))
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
	name, file := given[0], f.Lookup(given[0]).Value.String()
	if file == "" {
		return usage("--%s: want a schema file, such as --%[1]s schema.sql", name)
	}
	schema, err := readSchema(file)
	if err != nil {
		return usage("--%s: %v", name, err)
	}
	tablesComeLater := schema == "" || f.Changed("setup")
	setup.Schema, setup.Invariants = schema, d.invariants
	if err := d.use(name, setup, tablesComeLater); err != nil {
		return usage("--%s %s: %v", name, file, err)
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

func readSchema(path string) (string, error) {
	info, err := os.Stat(path)
	switch {
	case path == emptySchema && (err != nil || info.IsDir()):
		return "", nil
	case err == nil && info.IsDir():
		if _, err := os.Stat(filepath.Join(path, "toc.dat")); err == nil {
			return "", fmt.Errorf("%s: %w", path, dump.ErrArchive)
		}
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	buffered := bufio.NewReader(file)
	if head, _ := buffered.Peek(8); dump.IsArchive(head) { // The next read repeats any error.
		return "", fmt.Errorf("%s: %w", path, dump.ErrArchive)
	}
	schema, err := textfile.ReadAll(buffered)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return schema, nil
}

// addDatabase sets the flag for an empty database that the program needs, and reports whether it has.
func (t *programTest) addDatabase(wanted string) bool {
	if wanted == "" || t.servers.database != nil {
		return false
	}
	err := t.servers.use(wanted, database.Setup{}, true)
	if err == nil {
		err = t.command.Flags().Set(wanted, emptySchema)
	}
	if err != nil {
		t.warn("%s needs --%s, but %v", t.path(), wanted, err)
		return false
	}
	t.warn("%s needs a database, so it is tested with --%s %s; name a schema file unless it or --setup creates the tables",
		t.path(), wanted, emptySchema)
	return true
}
