package schemafile

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// versioned matches Flyway's migrations and baselines, with the kind and the version.
	versioned  = regexp.MustCompile(`(?:^|/)([VB])(\d+(?:[._]\d+)*)(?:__[^/]*)?\.(?i:sql)$`)
	flywayUndo = regexp.MustCompile(`^U\d[\d._]*(__|\.sql$)`)
	// callback matches the scripts that Flyway runs once or for each migration, with the event.
	callback = regexp.MustCompile(`^((?:before|after)(?:Each)?Migrate|afterVersioned|beforeRepeatables|afterMigrateApplied)(__.*)?\.(?i:sql)$`)
	// otherCallback matches the rest of those that a successful migration may run.
	otherCallback = regexp.MustCompile(`^((before|after)(EachMigrateStatement|Validate)|afterConnect)(__|\.)`)
)

// asFlyway orders files by version, whatever their subfolder. The latest baseline stands for all versions up to its own.
func (f folder) asFlyway() ([]string, error) {
	var baselines, versions, repeatable []string
	on := map[string][]string{}
	byDescription := func(a, b string) int { return cmp.Compare(description(a), description(b)) }
	for _, path := range slices.SortedStableFunc(slices.Values(f.scripts), byDescription) {
		switch name := filepath.Base(path); {
		case versioned.MatchString(name) && name[0] == 'B':
			baselines = append(baselines, path)
		case versioned.MatchString(name):
			versions = append(versions, path)
		case strings.HasPrefix(name, "R__"):
			repeatable = append(repeatable, path)
		case callback.MatchString(name):
			event := callback.FindStringSubmatch(name)[1]
			on[event] = append(on[event], path)
		case otherCallback.MatchString(name):
			return nil, fmt.Errorf("%s is a callback that only Flyway can run: %s", f.path(path), useSetup)
		case !flywayUndo.MatchString(name):
			f.skip(path, "Flyway", "V1__init.sql")
		}
	}
	slices.SortStableFunc(versions, compareVersions)
	if err := f.checkVersionsDiffer(versions, compareVersions); err != nil {
		return nil, err
	}
	if len(baselines) > 0 {
		latest := slices.MaxFunc(baselines, compareVersions)
		versions = slices.DeleteFunc(versions, func(path string) bool { return compareVersions(path, latest) <= 0 })
		versions = slices.Insert(versions, 0, latest)
	}
	each := func(migrations []string) (scripts []string) {
		for _, path := range migrations {
			scripts = append(scripts, slices.Concat(on["beforeEachMigrate"], []string{path}, on["afterEachMigrate"])...)
		}
		return scripts
	}
	scripts := slices.Concat(on["beforeMigrate"], each(versions), on["afterVersioned"])
	if len(repeatable) > 0 {
		scripts = slices.Concat(scripts, on["beforeRepeatables"], each(repeatable))
	}
	return slices.Concat(scripts, on["afterMigrateApplied"], on["afterMigrate"]), nil
}

// description is what Flyway sorts repeatable migrations and callbacks by.
func description(path string) string {
	return strings.ReplaceAll(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), "_", " ")
}

var trailingZeros = regexp.MustCompile(`(\.0+)+$`)

func compareVersions(a, b string) int {
	version := func(path string) string {
		return trailingZeros.ReplaceAllString(strings.ReplaceAll(versioned.FindStringSubmatch(filepath.Base(path))[2], "_", "."), "")
	}
	return compareNumerically(version(a), version(b))
}
