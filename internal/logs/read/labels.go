package read

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"
)

// In both expressions, the groups together are the name of the current file.
var (
	// rotatedName matches app.log.1, app.1.log, 0.log.20260131-021301 and app-2026-01-31T02-13-01.000.log.
	rotatedName = regexp.MustCompile(`^(.*\.[a-z]+)[.-]\d[\d_-]*$|^(.*?)(?:[.-]\d{4}-\d\d-\d\d[\dT.-]*|\.\d+)(\.[a-z]+)$`)
	// dailyName matches app-2026-01-31.log, of which even the current one has a date.
	dailyName = regexp.MustCompile(`^(.*)[._-]\d{4}-\d\d-\d\d(\.[a-z]+)$`)
)

// sourceLabels returns the file names without directory and extension if those are distinct, and
// otherwise the full names. A rotated file has the label of the current one.
func sourceLabels(sources []Source) []string {
	given := map[string]bool{}
	for _, s := range sources {
		given[s.Name] = true
	}
	var short, full []string
	fileOf, distinct := map[string]string{}, true
	for _, s := range sources {
		name := currentName(s.Name, given)
		base := strings.TrimSuffix(filepath.Base(name), ".gz")
		label := cmp.Or(strings.TrimSuffix(base, filepath.Ext(base)), base)
		distinct = distinct && cmp.Or(fileOf[label], name) == name
		short, full, fileOf[label] = append(short, label), append(full, name), name
	}
	if distinct {
		return short
	}
	return full
}

// currentName undoes the rotation of a file. A number may also be that of a worker, so it is taken
// for a rotation only if the file without it is given too.
func currentName(name string, given map[string]bool) string {
	plain := strings.TrimSuffix(name, ".gz")
	if match := dailyName.FindStringSubmatch(plain); match != nil {
		return strings.Join(match[1:], "")
	}
	if match := rotatedName.FindStringSubmatch(plain); match != nil && given[strings.Join(match[1:], "")] {
		return strings.Join(match[1:], "")
	}
	return name
}
