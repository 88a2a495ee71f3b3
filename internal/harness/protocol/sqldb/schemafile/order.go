package schemafile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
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

// byNumberThenText is the order of sql-migrate. Names without a number come last.
func byNumberThenText(_ folder, scripts []string) ([]string, error) {
	number := func(script string) string { return cmp.Or(leadingNumber.FindString(script), "none") }
	slices.SortFunc(scripts, func(a, b string) int { return cmp.Or(compareNumerically(number(a), number(b)), cmp.Compare(a, b)) })
	return scripts, nil
}

// byTimestamp is the order of node-pg-migrate. A name begins with milliseconds or with a date, or else comes first.
func byTimestamp(_ folder, scripts []string) ([]string, error) {
	const seconds = "20060102150405"
	milliseconds := func(script string) string {
		number := leadingNumber.FindString(script)
		if !strings.HasPrefix(script, number+"_") || number == "" {
			return "0"
		}
		if date, err := time.Parse(seconds, number[:max(0, len(number)-3)]); err == nil {
			return strconv.FormatInt(date.Unix(), 10) + number[len(seconds):]
		}
		return number
	}
	slices.SortStableFunc(scripts, func(a, b string) int { return compareNumerically(milliseconds(a), milliseconds(b)) })
	return scripts, nil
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

var punctuationFirst = strings.NewReplacer("_", "\x01", "-", "\x02", ".", "\x03")

// collated is the key by which Prisma sorts with localeCompare: case does not count, and 1_a comes before 10_b.
func collated(script string) string {
	return punctuationFirst.Replace(strings.ToLower(topName(script)))
}
