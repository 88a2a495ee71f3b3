package testreport

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/escape"
)

// maxName is the length up to which a command line fits into a headline.
const maxName = 48

var mainClass = regexp.MustCompile(`^(\w+\.)+[A-Z]\w*$`)

// name returns a short name for the program. The first word of a command, such as java, says little.
func (o Options) name() string {
	if len(o.Command) == 0 {
		if name := Relative(o.Program); name != "." {
			return name
		}
		return "this folder"
	}
	first, rest := filepath.Base(o.Command[0]), o.Command[1:]
	for skipped := range rest {
		gap := " "
		if skipped > 0 {
			gap = " … "
		}
		if name := first + gap + strings.Join(rest[skipped:], " "); len(name) <= maxName {
			return escape.Line(name)
		}
	}
	// Even the last word is too long, as the path of a jar often is.
	if i := slices.Index(rest, "-jar"); i >= 0 && i+1 < len(rest) {
		return escape.Line(filepath.Base(rest[i+1]))
	}
	if i := slices.IndexFunc(rest, mainClass.MatchString); i >= 0 && first == "java" {
		return "java … " + strings.TrimPrefix(filepath.Ext(rest[i]), ".")
	}
	return first
}
