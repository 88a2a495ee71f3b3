package testreport

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
)

// Relative returns an absolute path relative to the working directory.
func Relative(file string) string {
	dir, err := os.Getwd()
	if err != nil {
		return file
	}
	if relative, err := filepath.Rel(dir, file); err == nil {
		return filepath.ToSlash(relative)
	}
	return file
}

func relativeSite(site *guest.Site) *guest.Site {
	if site == nil {
		return nil
	}
	return &guest.Site{File: Relative(site.File), Line: site.Line}
}

// WithRelativePaths returns a copy of a report that does not depend on the folder of the sources.
// What the user has typed stays, because it repeats the test.
func WithRelativePaths(original *findings.Report) *findings.Report {
	report, paths := *original, newPathFinder()
	report.Findings, report.Gaps = slices.Clone(report.Findings), slices.Clone(report.Gaps)
	for i := range report.Findings {
		f := &report.Findings[i]
		f.Detail, f.Stack = paths.inProse(f.Detail), slices.Clone(f.Stack)
		for j := range f.Stack {
			f.Stack[j].File = Relative(f.Stack[j].File)
		}
		if f.Race != nil {
			f.Race = &findings.Race{Steps: slices.Clone(f.Race.Steps), Outcomes: f.Race.Outcomes}
			for j, step := range f.Race.Steps {
				if step.File != "" {
					f.Race.Steps[j].File = Relative(step.File)
				}
			}
		}
		f.Library = relativeSite(f.Library)
		if f.Related != nil {
			f.Related = new(*f.Related)
			f.Related.File = Relative(f.Related.File)
		}
	}
	for i := range report.Gaps {
		gap := &report.Gaps[i]
		gap.Reason, gap.Output = paths.inProse(gap.Reason), paths.inOutput(gap.Output)
	}
	if report.Crash != nil {
		report.Crash = new(*report.Crash)
		report.Crash.Output = paths.inOutput(report.Crash.Output)
	}
	return &report
}

// pathFinder makes the paths and file URLs in a text relative. Only those of existing files count, so a route such as /app/pay stays.
type pathFinder struct{ pattern *regexp.Regexp }

func newPathFinder() pathFinder {
	// A path ends at a space or a bracket, except within the name of the working directory.
	folder := ""
	if dir, err := os.Getwd(); err == nil {
		folder = regexp.QuoteMeta(strings.ToValidUTF8(dir, ""))
	}
	return pathFinder{regexp.MustCompile(`(^|[\s"'(])(file://)?((?:` + folder + `)?/[^\s"':()]+)`)}
}

func (p pathFinder) inOutput(lines []string) []string {
	lines = slices.Clone(lines)
	for i, line := range lines {
		lines[i] = p.replace(line, func(string) bool { return true })
	}
	return lines
}

// inProse leaves the files outside the working directory, such as /etc/hosts, which a message names on purpose.
func (p pathFinder) inProse(text string) string { return p.replace(text, filepath.IsLocal) }

func (p pathFinder) replace(text string, wanted func(relative string) bool) string {
	return p.pattern.ReplaceAllStringFunc(text, func(match string) string {
		parts := p.pattern.FindStringSubmatch(match)
		before, isURL, path := parts[1], parts[2] != "", parts[3]
		if decoded, err := url.PathUnescape(path); isURL && err == nil {
			path = decoded
		}
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || !wanted(Relative(path)) {
			return match
		}
		return before + Relative(path)
	})
}
