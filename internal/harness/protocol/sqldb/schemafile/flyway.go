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
	versioned  = regexp.MustCompile(`(?:^|/)([VB])(\d+(?:[._]\d+)*)(?:__[^/]*)?\.sql$`)
	flywayUndo = regexp.MustCompile(`^U\d[\d._]*(__|\.sql$)`)
)

// asFlyway orders files by version, whatever their subfolder. The latest baseline stands for all versions up to its own.
func (f folder) asFlyway() ([]string, error) {
	var before, baselines, versions, repeatable, after []string
	for _, path := range f.scripts {
		switch name := filepath.Base(path); {
		case versioned.MatchString(name) && name[0] == 'B':
			baselines = append(baselines, path)
		case versioned.MatchString(name):
			versions = append(versions, path)
		case strings.HasPrefix(name, "R__"):
			repeatable = append(repeatable, path)
		case name == "beforeMigrate.sql" || strings.HasPrefix(name, "beforeMigrate__"):
			before = append(before, path)
		case name == "afterMigrate.sql" || strings.HasPrefix(name, "afterMigrate__"):
			after = append(after, path)
		case !flywayUndo.MatchString(name):
			f.skip(path, "Flyway", "V1__init.sql")
		}
	}
	slices.SortStableFunc(versions, compareVersions)
	for i := 1; i < len(versions); i++ {
		if compareVersions(versions[i-1], versions[i]) == 0 {
			return nil, fmt.Errorf("%s and %s have the same version: want the folder of one database", f.path(versions[i-1]), f.path(versions[i]))
		}
	}
	if len(baselines) > 0 {
		latest := slices.MaxFunc(baselines, compareVersions)
		versions = slices.DeleteFunc(versions, func(path string) bool { return compareVersions(path, latest) <= 0 })
		before = append(before, latest)
	}
	slices.SortStableFunc(repeatable, func(a, b string) int { return cmp.Compare(description(a), description(b)) })
	return slices.Concat(before, versions, repeatable, after), nil
}

// description is what Flyway sorts repeatable migrations by.
func description(path string) string {
	return strings.ReplaceAll(strings.TrimSuffix(filepath.Base(path), ".sql"), "_", " ")
}

var trailingZeros = regexp.MustCompile(`(\.0+)+$`)

func compareVersions(a, b string) int {
	version := func(path string) string {
		return trailingZeros.ReplaceAllString(strings.ReplaceAll(versioned.FindStringSubmatch(filepath.Base(path))[2], "_", "."), "")
	}
	return compareNumerically(version(a), version(b))
}
