package docs_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// testers are the packages that test a program, whatever its language and its servers.
var testers = []string{
	"internal/harness/runner", "internal/harness/findings", "internal/harness/discover", "internal/harness/plan",
	"internal/harness/explore", "internal/harness/testreport",
}

// boundaries are the separations that the order of the packages does not imply. Indirect ones also
// hold through any chain of imports.
var boundaries = []struct {
	packages, mustNotUse []string
	indirect             bool
}{
	{packages: []string{"internal/fault", "internal/base/..."}, mustNotUse: []string{"clock", "history"}, indirect: true},
	{packages: []string{"check"}, mustNotUse: []string{"sim", "clock"}, indirect: true},
	{packages: []string{"trial", "scenarios", "search", "web", "report", "logbook"}, mustNotUse: []string{"internal/harness/..."}, indirect: true},
	{packages: []string{"logbook"}, mustNotUse: []string{"sim"}, indirect: true},
	{packages: []string{"internal/harness/guest/..."}, mustNotUse: []string{"history", "sim"}, indirect: true},
	{
		packages:   []string{"internal/harness/rules", "internal/harness/judge"},
		mustNotUse: []string{"sim", "internal/harness/protocol/..."}, indirect: true,
	},
	{
		packages:   append([]string{"internal/harness/protocol/..."}, testers...),
		mustNotUse: []string{"internal/harness/guest/*"},
	},
	{
		packages:   testers,
		mustNotUse: []string{"internal/harness/protocol/...", "models/*"},
	},
}

func TestImportsPointDownTheTableOfPackages(t *testing.T) {
	layers := documentedLayers(t)
	// The most specific pattern decides, so that one package of a group can have its own row.
	layerOf := func(pkg string) (layer int, pattern string) {
		for i, patterns := range layers {
			for _, p := range patterns {
				if matches(p, pkg) && len(p) > len(pattern) {
					layer, pattern = i, p
				}
			}
		}
		require.NotEmpty(t, pattern, "reference/architecture.md does not list %s", pkg)
		return layer, pattern
	}
	used := map[string]bool{}
	for pkg, imports := range importGraph(t) {
		layer, pattern := layerOf(pkg)
		used[pattern] = true
		for _, imported := range imports {
			if below, other := layerOf(imported); other != pattern {
				require.Greater(t, below, layer, "%s imports %s, which is not below it in reference/architecture.md", pkg, imported)
			}
		}
	}
	for _, pattern := range slices.Concat(layers...) {
		require.True(t, used[pattern], "reference/architecture.md lists %s, which does not exist", pattern)
	}
}

func TestBoundaries(t *testing.T) {
	graph := importGraph(t)
	matchesAny := func(patterns []string, pkg string) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, pkg) })
	}
	for _, b := range boundaries {
		checked := 0
		for pkg := range graph {
			if !matchesAny(b.packages, pkg) {
				continue
			}
			checked++
			uses := slices.Clone(graph[pkg])
			for i := 0; i < len(uses); i++ {
				require.False(t, matchesAny(b.mustNotUse, uses[i]), "%s depends on %s", pkg, uses[i])
				for _, next := range graph[uses[i]] {
					if b.indirect && !slices.Contains(uses, next) {
						uses = append(uses, next)
					}
				}
			}
		}
		require.GreaterOrEqual(t, checked, len(b.packages), "some of %v do not exist", b.packages)
	}
}

// matches takes "a/..." for a and all below it, and "a/*" for all below it.
func matches(pattern, pkg string) bool {
	if root, ok := strings.CutSuffix(pattern, "/..."); ok {
		return pkg == root || strings.HasPrefix(pkg, root+"/")
	}
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(pkg, prefix)
	}
	return pkg == pattern
}

// documentedLayers returns the patterns in each row of the table of packages.
func documentedLayers(t *testing.T) [][]string {
	_, section, _ := strings.Cut(read(t, "reference/architecture.md"), "\n## Packages\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var layers [][]string
	for _, cell := range regexp.MustCompile("(?m)^\\| `([^|]+)` \\|").FindAllStringSubmatch(section, -1) {
		layers = append(layers, strings.Split(cell[1], "`, `"))
	}
	return layers
}

// importGraph returns the module's packages with their imports from it, on all platforms and without tests.
func importGraph(t *testing.T) map[string][]string {
	graph, module := map[string][]string{}, os.DirFS("..")
	require.NoError(t, fs.WalkDir(module, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			_, noModule := fs.Stat(module, path.Join(name, "go.mod"))
			if noModule == nil || slices.Contains([]string{".git", "testdata", "node_modules"}, entry.Name()) {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path.Join("..", name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		imports := graph[path.Dir(name)]
		for _, spec := range file.Imports {
			if imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "locksim/"); ours {
				imports = append(imports, imported)
			}
		}
		graph[path.Dir(name)] = imports
		return nil
	}))
	return graph
}
