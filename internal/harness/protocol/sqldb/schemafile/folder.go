package schemafile

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	sqlFile = regexp.MustCompile(`(?i)\.sql(\.gz)?$`)
	// undoes matches the files that take a migration back, as Flyway, golang-migrate, Prisma and Diesel name them.
	undoes = regexp.MustCompile(`^U\d[\d._]*__|(?i:(^|[._-])down\.sql$)`)
	// programmed matches a migration that only its own tool can run.
	programmed = regexp.MustCompile(`^(V?\d[\d._]*[_-].*|migration)\.(go|java|kt|[cm]?[jt]s|py|rb|php|exs|cs|xml|ya?ml)$`)
	// versioned matches Flyway's migrations and baselines, with the kind and the version.
	versioned = regexp.MustCompile(`^([VB])(\d+(?:[._]\d+)*)(?:__.*)?\.sql$`)
)

// migrations returns the SQL files in and below a folder, in the order in which their tool applies them.
func (r Reader) migrations(folder string) ([]string, error) {
	var files []string
	err := fs.WalkDir(os.DirFS(folder), ".", func(relative string, entry fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("%s: %w", folder, err)
		}
		name, path := entry.Name(), filepath.Join(folder, relative)
		switch hidden := relative != "." && strings.HasPrefix(name, ".") || name == "node_modules"; {
		case hidden && entry.IsDir():
			return fs.SkipDir
		case hidden || entry.IsDir():
		case name == "toc.dat":
			return fmt.Errorf("%s is a folder of pg_dump, not SQL: convert it with pg_restore --file schema.sql FOLDER", filepath.Dir(path))
		case programmed.MatchString(name):
			return fmt.Errorf("%s is a migration that is not SQL: want empty in place of the folder, "+
				"and --setup with the command that migrates", path)
		case sqlFile.MatchString(name) && !undoes.MatchString(name):
			files = append(files, path)
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case len(files) == 0:
		return nil, fmt.Errorf("%s has no .sql file: want a folder of migrations, or a file", folder)
	case slices.ContainsFunc(files, func(path string) bool { return versioned.MatchString(filepath.Base(path)) }):
		return r.asFlyway(files)
	}
	slices.SortStableFunc(files, compareNumerically)
	return files, nil
}

// asFlyway orders files by version, whatever their subfolder. The latest baseline stands for all versions up to its own.
func (r Reader) asFlyway(files []string) ([]string, error) {
	var before, baselines, versions, repeatable, after []string
	for _, path := range files {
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
		default:
			r.Skipped(path, "its name is not that of a Flyway migration, such as V1__init.sql; repeat the flag to add it")
		}
	}
	slices.SortStableFunc(versions, compareVersions)
	for i := 1; i < len(versions); i++ {
		if compareVersions(versions[i-1], versions[i]) == 0 {
			return nil, fmt.Errorf("%s and %s have the same version: want the folder of one database", versions[i-1], versions[i])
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

var digitsOrOther = regexp.MustCompile(`\d+|\D`)

// compareNumerically compares texts by character, but numbers in them by value.
func compareNumerically(a, b string) int {
	isNumber := func(piece string) bool { return '0' <= piece[0] && piece[0] <= '9' }
	return slices.CompareFunc(digitsOrOther.FindAllString(a, -1), digitsOrOther.FindAllString(b, -1), func(x, y string) int {
		if !isNumber(x) || !isNumber(y) {
			return cmp.Compare(x, y)
		}
		x, y = strings.TrimLeft(x, "0"), strings.TrimLeft(y, "0")
		return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
	})
}
