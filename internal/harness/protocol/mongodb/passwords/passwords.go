// Package passwords lists the strings that the tested program may use as its password for the test's own server.
// They stay in memory: no result and no saved run has them.
package passwords

import (
	"iter"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxCandidates bounds a search that fails to a few seconds.
const maxCandidates = 2000

var (
	inURL = regexp.MustCompile(`://[^:/@\s]+:([^@\s]+)@`)
	// asValue matches a string in any language, and a value in a file of settings.
	asValue = []*regexp.Regexp{
		regexp.MustCompile(`"((?:[^"\\]|\\.)+)"`), regexp.MustCompile(`'([^']+)'`), regexp.MustCompile("`([^`]+)`"),
		regexp.MustCompile(`[=:]\s*(.*\S)`), regexp.MustCompile(`>([^<]+)<`),
	}
	asWord        = []*regexp.Regexp{regexp.MustCompile(`(\S.*\S)`), regexp.MustCompile(`(\S+)`), regexp.MustCompile(`([^\s"'=:;,@(){}]+)`)}
	aboutPassword = regexp.MustCompile(`(?i)pass|pw|secret|credential`)
)

// Finder caches what it has found in each program's files.
type Finder map[string][]string

// Candidates returns what may be a user's password, the likeliest first. It reads files only if the caller gets past
// the command line and the environment.
func (f Finder) Candidates(user string, commandLine, env []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		settings := slices.Concat(commandLine, env)
		for _, password := range rank(user, []text{{lines: settings, relevant: true}}) {
			if !yield(password) {
				return
			}
		}
		program := user + "\x00" + strings.Join(commandLine, "\x00")
		if _, known := f[program]; !known {
			f[program] = rank(user, readFiles(user, commandLine, env))
		}
		slices.Values(f[program])(yield)
	}
}

// text is the readable part of a file.
type text struct {
	lines []string
	// relevant means that any string in it is worth a try.
	relevant bool
}

func rank(user string, texts []text) []string {
	var all, telling, relevant []string
	for _, t := range texts {
		all = append(all, t.lines...)
		if t.relevant {
			relevant = append(relevant, t.lines...)
		}
	}
	for _, line := range slices.Concat(relevant, all) {
		if aboutPassword.MatchString(line) {
			telling = append(telling, line)
		}
	}
	var ranked candidates
	ranked.add(all, regexp.MustCompile(regexp.QuoteMeta(url.QueryEscape(user))+`:([^@\s]+)@`), inURL)
	ranked.add(telling, asValue...)
	ranked.add(relevant, asValue...)
	ranked.add(telling, asWord...)
	ranked.add(relevant, asWord...)
	return ranked
}

type candidates []string

// add adds what the patterns capture in some lines. Each call fills at most half of the room that is left, so that
// a flood of one kind does not crowd out the next.
func (c *candidates) add(lines []string, patterns ...*regexp.Regexp) {
	limit := (len(*c) + maxCandidates) / 2
	for _, line := range lines {
		for _, pattern := range patterns {
			for _, match := range pattern.FindAllStringSubmatch(line, -1) {
				if len(*c) >= limit {
					return
				}
				c.addReadings(match[1])
			}
		}
	}
}

// addReadings adds a string as it stands, and without the escapes of a URL or of source code.
func (c *candidates) addReadings(written string) {
	verbatim := func(s string) (string, error) { return s, nil }
	unquote := func(s string) (string, error) { return strconv.Unquote(`"` + s + `"`) }
	for _, read := range []func(string) (string, error){verbatim, url.PathUnescape, url.QueryUnescape, unquote} {
		if password, err := read(written); err == nil && !slices.Contains(*c, password) {
			*c = append(*c, password)
		}
	}
}
