package logbook

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"
)

// rotatedName matches app.log.1, app.log-20260131, 0.log.20260131-021301 and app-2026-01-31T02-13-01.000.log.
// Its groups together are the name of the current file.
var rotatedName = regexp.MustCompile(`^(.*\.[a-z]+)[.-]\d[\d_-]*$|^(.*)[.-]\d{4}-\d\d-\d\d[\dT.-]*(\.[a-z]+)$`)

// sourceLabels returns the file names without directory and extension if those are distinct, and
// otherwise the full names. A rotated file has the label of the current one, if that is given too.
func sourceLabels(sources []Source) []string {
	given := map[string]bool{}
	for _, s := range sources {
		given[s.Name] = true
	}
	var short, full []string
	fileOf, distinct := map[string]string{}, true
	for _, s := range sources {
		name := s.Name
		if match := rotatedName.FindStringSubmatch(strings.TrimSuffix(name, ".gz")); match != nil && given[strings.Join(match[1:], "")] {
			name = strings.Join(match[1:], "")
		}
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
