package wasm

import (
	"errors"
	"go/ast"
	gobuild "go/build"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// Compiling for wasip1 takes a minute or two, and goes on after a package has failed. The usual obstacles can be seen
// in the sources, within a fraction of a second. Whatever is missed here is left to the compiler.

// systemPackages are those whose names depend on the system.
var systemPackages = []string{"syscall", "golang.org/x/sys/unix"}

// sourceFiles holds the text of files by their paths.
type sourceFiles map[string]string

// findObstacle returns an [UnportableError] if the build is sure to fail or to lose code. It takes the overlay of the standard library.
func (in *inspection) findObstacle(library sourceFiles) error {
	if in.cgo != "" {
		return &UnportableError{Reason: in.cgo + " uses cgo, which does not build for wasip1", Detail: "CGO_ENABLED=0 leaves its C code out."}
	}
	s := sketch{packages: map[string]*types.Package{}}
	for _, p := range in.packages {
		s.packages[p.ImportPath] = types.NewPackage(p.ImportPath, p.Name)
		if isSystemPackage(p.ImportPath) {
			s.learn(p.ImportPath, readSources(p, library))
			continue
		}
		onLinux := in.linuxVariant(p)
		if p.Module == nil || onLinux == nil && !slices.ContainsFunc(p.Imports, s.knows) {
			continue
		}
		// The build may use the files for Linux. They are complete among themselves, so they can only lack an imported name.
		own := readSources(p, nil)
		if !s.lacksImportedName(withChanges(own, p.Dir, onLinux)) {
			continue
		}
		if undefined := s.learn(p.ImportPath, own); len(undefined) > 0 {
			return unportable(s.culprit(p, undefined[0]), undefined[0].Error())
		}
	}
	return nil
}

func isSystemPackage(path string) bool { return slices.Contains(systemPackages, path) }

// linuxVariant returns the changes with which the build may try a package, or nil.
func (in *inspection) linuxVariant(p listedPackage) map[string]string {
	for _, linux := range slices.Concat(in.linux, in.others) {
		if linux.ImportPath == p.ImportPath {
			return linux.sources
		}
	}
	return nil
}

func withChanges(files sourceFiles, dir string, changes map[string]string) sourceFiles {
	files = maps.Clone(files)
	for name, source := range changes {
		files[filepath.Join(dir, name)] = source
	}
	return files
}

// readSources returns the files of a package, after an overlay. One that cannot be read is empty, and the compiler will say why.
func readSources(p listedPackage, overlay sourceFiles) sourceFiles {
	files := sourceFiles{}
	for _, name := range p.GoFiles {
		source, _ := os.ReadFile(filepath.Join(p.Dir, name))
		files[filepath.Join(p.Dir, name)] = string(source)
	}
	for path, source := range overlay {
		if filepath.Dir(path) == p.Dir {
			files[path] = source
		}
	}
	return files
}

// sketch is an importer that knows the content of some packages, and only the names of the others.
type sketch struct {
	packages map[string]*types.Package
	// known holds the system packages, and those that are stuck with their files for wasip1.
	known []string
}

func (s *sketch) knows(path string) bool { return slices.Contains(s.known, path) }

// Import fails for the others, so that the type checker accepts whatever they are asked for.
func (s *sketch) Import(path string) (*types.Package, error) {
	if !s.knows(path) {
		return s.packages[path], errors.ErrUnsupported
	}
	return s.packages[path], nil
}

// learn is check, after which the package is known.
func (s *sketch) learn(path string, sources sourceFiles) []types.Error {
	p, undefined := s.check(path, sources)
	if p != nil {
		s.packages[path], s.known = p, append(s.known, path)
	}
	return undefined
}

// culprit returns the library that lacks a name which a package uses, or else that package.
func (s *sketch) culprit(p listedPackage, problem types.Error) string {
	for _, path := range p.Imports {
		if s.knows(path) && !isSystemPackage(path) && strings.HasPrefix(problem.Msg, undefinedName+s.packages[path].Name()+".") {
			return path
		}
	}
	return p.ImportPath
}

// undefinedName begins the type checker's message about one.
const undefinedName = "undefined: "

// check type-checks files, and returns the uses of names that are not defined. It returns nothing if it cannot be sure.
func (s *sketch) check(path string, sources sourceFiles) (p *types.Package, undefined []types.Error) {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		file, err := parser.ParseFile(positions, name, sources[name], parser.SkipObjectResolution)
		if err != nil || slices.ContainsFunc(file.Imports, func(i *ast.ImportSpec) bool { return i.Name != nil && i.Name.Name == "." }) {
			return nil, nil
		}
		files = append(files, file)
	}
	config := types.Config{Importer: s, IgnoreFuncBodies: isSystemPackage(path), Error: func(err error) {
		if problem, ok := errors.AsType[types.Error](err); ok && strings.HasPrefix(problem.Msg, undefinedName) {
			undefined = append(undefined, problem)
		}
	}}
	p, _ = config.Check(path, positions, files, nil) // Most errors come from the sketched imports.
	return p, undefined
}

// lacksImportedName checks only the files that import a known package, which are few.
func (s *sketch) lacksImportedName(sources sourceFiles) bool {
	maps.DeleteFunc(sources, func(_, source string) bool {
		return !slices.ContainsFunc(s.known, func(path string) bool { return strings.Contains(source, `"`+path+`"`) })
	})
	_, undefined := s.check("", sources)
	return slices.ContainsFunc(undefined, func(problem types.Error) bool { return strings.Contains(problem.Msg, ".") })
}

var namesWebAssembly = regexp.MustCompile(`wasip1|wasm`)

// losesCgo reports whether a package has C code in an ordinary build on this machine, and no file that replaces it for wasip1.
// The go command would leave that code out without a word, or use a stub that only returns errors.
func losesCgo(p listedPackage, tags []string) bool {
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" || os.Getenv("CGO_ENABLED") == "0" || len(p.IgnoredGoFiles) == 0 {
		return false
	}
	linux := gobuild.Default
	linux.GOOS, linux.GOARCH, linux.CgoEnabled, linux.BuildTags = "linux", "amd64", true, tags
	usual, err := linux.ImportDir(p.Dir, 0)
	if err != nil || len(usual.CgoFiles) == 0 {
		return false
	}
	for path, source := range readSources(p, nil) {
		name := filepath.Base(path)
		if !slices.Contains(usual.GoFiles, name) && namesWebAssembly.MatchString(name+buildConstraint.FindString(source)) {
			return false
		}
	}
	return true
}
