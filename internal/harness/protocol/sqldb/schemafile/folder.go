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
	// programmed matches a migration that only its own tool can run.
	programmed = regexp.MustCompile(`(^|/)(V?\d[\d._]*[_-][^/]*|\d+\.do(\.[^/]*)?|\d[^/]*/migration)` +
		`\.(go|java|kt|[cm]?[jt]s|py|rb|php|exs|cs|xml|ya?ml)$`)
	// otherExtension matches a migration that some tools apply although it is no .sql file. For golang-migrate, any will do.
	otherExtension = regexp.MustCompile(`^(\d+_.*\.up\..+|V?\d.*\.(pgsql|psql|mysql|ddl))$`)
	// plan matches the files in which Sqitch and Liquibase list what to run.
	plan = regexp.MustCompile(`(^|/)(sqitch\.plan|[^/]*changelog[^/]*\.(xml|ya?ml|json))$`)
)

// useSetup ends the error for a folder that cannot be read.
const useSetup = "want empty in place of the folder, and --setup with the command that migrates"

// folder is one with migrations.
type folder struct {
	Reader
	root string
	// scripts holds the SQL files in and below it, by name. Their paths are relative, and have slashes.
	scripts []string
}

func (f folder) path(relative string) string { return filepath.Join(f.root, relative) }

func (f folder) skip(script, tool, example string) {
	f.Skipped(f.path(script), fmt.Sprintf("its name is not that of a %s migration, such as %s; repeat the flag to add it", tool, example))
}

// migrations returns the SQL files of a folder that its tool applies, in that order.
func (r Reader) migrations(root string) ([]string, error) {
	f := folder{Reader: r, root: root}
	if err := fs.WalkDir(os.DirFS(root), ".", f.visit); err != nil {
		return nil, err
	}
	slices.SortStableFunc(f.scripts, compareNumerically)
	tool, scripts, err := f.choose()
	if err != nil {
		return nil, err
	}
	if len(scripts) == 0 {
		return nil, fmt.Errorf("%s has no .sql file to apply: want a folder of migrations, or a file", root)
	}
	if r.Recognized != nil {
		r.Recognized(root, tool, scripts)
	}
	var paths []string
	for _, script := range scripts {
		paths = append(paths, f.path(script))
	}
	return paths, nil
}

func (f *folder) visit(relative string, entry fs.DirEntry, err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", f.root, err)
	}
	name, path := entry.Name(), f.path(relative)
	switch hidden := relative != "." && strings.HasPrefix(name, ".") || name == "node_modules"; {
	case hidden && entry.IsDir():
		return fs.SkipDir
	case hidden || entry.IsDir():
	case name == "toc.dat":
		return fmt.Errorf("%s is a folder of pg_dump, not SQL: convert it with pg_restore --file schema.sql FOLDER", filepath.Dir(path))
	case programmed.MatchString(relative):
		return fmt.Errorf("%s is a migration that is not SQL: %s", path, useSetup)
	case plan.MatchString(relative):
		return fmt.Errorf("%s decides which files run, and only its tool can read it: %s", path, useSetup)
	case sqlFile.MatchString(name):
		f.scripts = append(f.scripts, relative)
	case otherExtension.MatchString(name):
		return fmt.Errorf("%s may be a migration, but is no .sql file: %s; or repeat the flag for each file", path, useSetup)
	}
	return nil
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
