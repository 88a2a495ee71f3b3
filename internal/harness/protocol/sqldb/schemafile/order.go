package schemafile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// order puts migrations, which come in numeric order, into that of a tool.
type order func(f folder, scripts []string) ([]string, error)

var leadingNumber = regexp.MustCompile(`^\d+`)

// byNumber is the order of the tools that parse a version. They refuse one that occurs twice.
func byNumber(f folder, scripts []string) ([]string, error) {
	return scripts, f.checkVersionsDiffer(scripts, func(a, b string) int {
		return compareNumerically(leadingNumber.FindString(a), leadingNumber.FindString(b))
	})
}

func (f folder) checkVersionsDiffer(sorted []string, compare func(a, b string) int) error {
	for i := 1; i < len(sorted); i++ {
		if compare(sorted[i-1], sorted[i]) == 0 {
			return fmt.Errorf("%s and %s have the same version: want the folder of one database", f.path(sorted[i-1]), f.path(sorted[i]))
		}
	}
	return nil
}

// byText compares a part of each path by character, so that 10 comes before 9.
func byText(part func(script string) string) order {
	return func(_ folder, scripts []string) ([]string, error) {
		slices.SortStableFunc(scripts, func(a, b string) int { return cmp.Compare(part(a), part(b)) })
		return scripts, nil
	}
}

// topName returns the first element of a path.
func topName(script string) string {
	name, _, _ := strings.Cut(script, "/")
	return name
}

func dieselVersion(script string) string {
	version, _, _ := strings.Cut(topName(script), "_")
	return strings.ReplaceAll(version, "-", "")
}
