package postgres

import (
	"regexp"
	"slices"
	"strings"
)

// Restoring a table moves its row in pg_class, and frameworks list the tables without an ORDER BY. Sorting pg_class makes
// their answers independent of earlier runs. It also makes the next backend rebuild its cache of the catalog, which adds
// half to the cost of a run. So it waits until a statement could see the order.

// maxUnsortedRuns bounds the dead rows of pg_class, which only sorting removes.
const maxUnsortedRuns = 50

var (
	systemName = regexp.MustCompile(`pg_\w*|information_schema`)
	// blindFunctions holds the prefixes of the functions that lock code calls, and that do not read the catalog.
	blindFunctions = []string{"pg_advisory_", "pg_try_advisory_", "pg_sleep", "pg_backend_pid"}
)

// mayReadCatalog reports whether some SQL, or some messages with SQL, could depend on the order of pg_class.
func mayReadCatalog(text string) bool {
	return slices.ContainsFunc(systemName.FindAllString(strings.ToLower(text), -1), func(name string) bool {
		return !slices.ContainsFunc(blindFunctions, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
}

// sortCatalogAfterRun sorts pg_class if that cannot wait. A view or a function of the schema hides what a statement reads.
func (db *instance) sortCatalogAfterRun() error {
	db.unsortedRuns++
	db.sortsOnDemand = !db.schemaReadsCatalog
	if db.sortsOnDemand && db.unsortedRuns < maxUnsortedRuns {
		return nil
	}
	return db.sortCatalog()
}

// sortCatalogBefore sorts pg_class before the first input of a run that may read it. It does so even if pg_class is in order,
// so that every run takes the same steps.
func (db *instance) sortCatalogBefore(input []byte) error {
	if !db.sortsOnDemand || !mayReadCatalog(string(input)) {
		return nil
	}
	db.sortsOnDemand = false
	return db.sortCatalog()
}

func (db *instance) sortCatalog() error {
	db.unsortedRuns = 0
	_, err := db.query("CLUSTER pg_class USING pg_class_oid_index")
	return err
}
