package harness

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// PlaceInvariants finds the one SQL database that can answer each query, and returns the queries by its name.
func PlaceInvariants(databases []database.Resource, queries []string) (map[string][]string, error) {
	placed := map[string][]string{}
	for _, query := range queries {
		var able, refusals []string
		for _, db := range databases {
			product, isSQL := Databases[db.Name()]
			if !isSQL {
				continue
			}
			setup := db.Setup()
			setup.Invariants = []string{query}
			if err := product.Check(setup); err != nil {
				refusals = append(refusals, product.Title+": "+err.Error())
			} else {
				able = append(able, db.Name())
			}
		}
		switch {
		case len(able) == 0:
			return nil, fmt.Errorf("--invariant fits no database. %s", strings.Join(refusals, ". "))
		case len(able) > 1:
			return nil, fmt.Errorf("--invariant %q fits %s: want the server before it, as in %q",
				query, strings.Join(able, " and "), able[0]+": "+query)
		}
		placed[able[0]] = append(placed[able[0]], query)
	}
	return placed, nil
}

// withInvariants adds some queries to the databases of a prepared target, or else makes its test say why that has failed.
func withInvariants(target runner.Target, queries []string) runner.Target {
	if target.Failure != nil {
		return target
	}
	placed, err := PlaceInvariants(target.Databases(), queries)
	if err != nil {
		target.Failure = &runner.SetUpFailure{Gap: runner.Gap{What: "anything", Reason: err.Error(), Blocking: true}}
	}
	return target.WithDatabases(func(server string, s *database.Setup) { s.Invariants = slices.Concat(s.Invariants, placed[server]) })
}
