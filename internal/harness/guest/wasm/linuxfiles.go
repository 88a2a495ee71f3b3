package wasm

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	gobuild "go/build"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Packages keep their socket code in files for Linux, and give other systems a
// stub: gRPC would set no TCP_USER_TIMEOUT, and go-redis would not check a pooled
// connection. Such a package is built from the files that Linux would get. So is
// one that does not build at all because its lists of systems leave out wasip1.

var tcpOption = regexp.MustCompile(`\.(IPPROTO_TCP|SOL_TCP|SO_KEEPALIVE)\b`)

// hasSocketCode reports whether a source file sets a TCP option or peeks at a socket.
func hasSocketCode(source string) bool {
	return strings.Contains(source, ".SetsockoptInt") && tcpOption.MatchString(source) || strings.Contains(source, ".MSG_PEEK")
}

var buildConstraint = regexp.MustCompile(`(?m)^//(go:build| \+build) .*`)

// unixImport has no content under wasip1. The overlay's package syscall stands in for it.
const unixImport = `"golang.org/x/sys/unix"`

// listedPackage holds the fields of go list.
type listedPackage struct {
	ImportPath, Name, Dir   string
	GoFiles, IgnoredGoFiles []string
	Imports                 []string
	Module                  *listedModule
}

type listedModule struct {
	Path, Version, Dir, GoMod string
	Main                      bool
	Replace                   *listedModule
}

// linuxPackage is a package whose socket code needs the files for Linux.
type linuxPackage struct {
	listedPackage
	// sources holds the files to add by their names, and "" for those to remove.
	sources       map[string]string
	hasSocketCode bool
}

// selectLinuxFiles returns nil for a package that loses no code under wasip1.
func selectLinuxFiles(p listedPackage, tags []string) (*linuxPackage, error) {
	linux := gobuild.Default
	linux.GOOS, linux.GOARCH, linux.CgoEnabled, linux.BuildTags = "linux", "amd64", false, tags
	sources, needed, differs := map[string]string{}, false, false
	for _, name := range slices.Concat(p.GoFiles, p.IgnoredGoFiles) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		onLinux, err := linux.MatchFile(p.Dir, name)
		if err != nil {
			return nil, err
		}
		if !onLinux {
			sources[name] = ""
			continue
		}
		source, err := os.ReadFile(filepath.Join(p.Dir, name))
		if err != nil {
			return nil, err
		}
		if text := string(source); !slices.Contains(p.GoFiles, name) || strings.Contains(text, unixImport) {
			needed, differs = needed || hasSocketCode(text), true
			sources[name] = ""
			sources[strings.TrimSuffix(name, ".go")+"_locksim.go"] = portable(filepath.Join(p.Dir, name), text)
		}
	}
	if !differs {
		return nil, nil
	}
	return &linuxPackage{p, sources, needed}, nil
}

// portable returns a source file that wasip1 accepts, with the positions of the original.
func portable(path, source string) string {
	// The compiler reports a syntax error later, with its position.
	if file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.ImportsOnly); err == nil {
		for _, spec := range slices.Backward(file.Imports) {
			if spec.Path.Value != unixImport {
				continue
			}
			replacement := `"syscall"`
			if spec.Name == nil {
				replacement = "unix " + replacement
			}
			source = source[:spec.Path.Pos()-file.FileStart] + replacement + source[spec.Path.End()-file.FileStart:]
		}
	}
	return "//line " + path + ":1\n" + buildConstraint.ReplaceAllString(strings.TrimPrefix(source, "\ufeff"), "//")
}

// linuxOverlay returns the sources of the packages by their paths. The go command allows no overlay in the
// module cache, so a module from there is replaced by a link to it, in an overlay of the file goMod.
func (t toolchain) linuxOverlay(ctx context.Context, packages []linuxPackage, goMod, cache string) (map[string]string, error) {
	sources := map[string]string{}
	var replacements []string
	for _, p := range packages {
		dir := p.Dir
		if strings.HasPrefix(dir, t.modules+string(filepath.Separator)) {
			link := filepath.Join(cache, fmt.Sprintf("module-%.8x", sha256.Sum256([]byte(p.Module.Dir))))
			if err := os.Symlink(p.Module.Dir, link); err != nil && !errors.Is(err, fs.ErrExist) {
				return nil, err
			}
			requirements, err := os.ReadFile(p.Module.GoMod) // An old module has none in its folder.
			if err != nil {
				return nil, err
			}
			sources[filepath.Join(link, "go.mod")] = string(requirements)
			replacements = append(replacements, "-replace="+p.Module.Path+"@"+p.Module.Version+"="+link)
			dir = link + strings.TrimPrefix(dir, p.Module.Dir)
		}
		for name, source := range p.sources {
			sources[filepath.Join(dir, name)] = source
		}
	}
	if len(replacements) == 0 {
		return sources, nil
	}
	command, file := "mod", cmp.Or(t.workspace, goMod)
	if t.workspace != "" {
		command = "work"
	}
	var err error
	sources[file], err = t.run(ctx, slices.Concat([]string{command, "edit", "-print"}, replacements, []string{file})...)
	return sources, err
}

// compileSomehow compiles with the Linux files of the packages that need and allow that, and returns
// those packages. Each package changes sides at most twice, so that it ends.
func (in *inspection) compileSomehow(compile func([]linuxPackage) error) ([]linuxPackage, error) {
	linux, untried := in.linux, in.others
	var plain error // This is the last failure of a package with its own files.
	for err := compile(linux); err != nil; err = compile(linux) {
		failed := func(p linuxPackage) bool { return slices.Contains(failedPackages(err), p.ImportPath) }
		if !slices.ContainsFunc(linux, failed) {
			plain = err
		}
		switch i := slices.IndexFunc(untried, failed); {
		case i >= 0:
			linux, untried = append(slices.Clip(linux), untried[i]), slices.Delete(slices.Clone(untried), i, i+1)
		case len(linux) > 0:
			linux = withoutFailed(linux, err)
		default:
			return nil, plain
		}
	}
	return linux, nil
}

// withoutFailed removes the packages that a failed build names, or all if it names none of them.
func withoutFailed(packages []linuxPackage, failure error) []linuxPackage {
	failed := failedPackages(failure)
	rest := slices.DeleteFunc(slices.Clone(packages), func(p linuxPackage) bool { return slices.Contains(failed, p.ImportPath) })
	if len(rest) == len(packages) {
		return nil
	}
	return rest
}
