package outfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A Kind is a format of output. It decides which existing files the output may replace.
type Kind struct {
	name string
	// own matches the start of a file that this or an earlier release of simrun wrote.
	own *regexp.Regexp
	// generic matches the start of any file of the format. Other programs' files are replaced only
	// if they also have one of the extensions, because a log or a scenario may start with markup.
	// Such a name is enough for content that is not recognizably something else.
	generic    *regexp.Regexp
	extensions []string
}

var ownMarkup = regexp.MustCompile(`^(<!doctype html>\s*<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>` +
	`|<!doctype html>\s*<html lang="en">\s*<head>(\s*<meta [^>]*>)*\s*<title>Porcupine</title>` +
	`|<svg class="ls" ` +
	`|<\?xml [^>]*>\s*<testsuites>\s*<testsuite name="simrun test )`)

// valuable matches the start of a log, a scenario or another program's document, whatever its name.
var valuable = regexp.MustCompile(`^(<\?xml|[{\[\x1f])|(?m:^(-- spec --|system:))|(?i:acquire)`)

// markup matches a document whose root element, or document type, is root.
func markup(root string) *regexp.Regexp {
	return regexp.MustCompile(`(?is)^(<\?.*?\?>\s*|<!--.*?-->\s*)*<(!doctype\s+)?` + root + `[\s/>]`)
}

// The kinds of output.
var (
	HTML     = Kind{"an HTML page", ownMarkup, markup("html"), []string{".html", ".htm"}}
	SVG      = Kind{"an SVG picture", ownMarkup, markup("svg"), []string{".svg"}}
	JUnit    = Kind{"a JUnit report", ownMarkup, markup("testsuites?"), []string{".xml"}}
	SARIF    = Kind{name: "a SARIF report", own: regexp.MustCompile(`^\{\s*"(version": "2\.1\.0"|\$schema": "[^"]*sarif)`)}
	Trace    = Kind{name: "a trace", own: regexp.MustCompile(`^\{"format":"locksim history"`)}
	Scenario = Kind{name: "a saved scenario", own: regexp.MustCompile(`^(# locksim scenario, format version |-- spec --\s)`)}
	Shard    = Kind{name: "a shard", own: regexp.MustCompile(`^\{\s*"File":`)}
)

// Guard returns an error if writing to path would overwrite one of the inputs, under any of its
// names, or a non-empty file of another kind.
func (k Kind) Guard(path string, inputs ...fs.FileInfo) error {
	output, err := os.Stat(path)
	if err != nil || !output.Mode().IsRegular() {
		return nil // There is nothing to lose, and Write reports a path that it cannot use.
	}
	if slices.ContainsFunc(inputs, func(input fs.FileInfo) bool { return os.SameFile(input, output) }) {
		return fmt.Errorf("refusing to overwrite %s: it is an input of this command", path)
	}
	if isStream(path, output) {
		return nil
	}
	head, err := readHead(path)
	if err != nil {
		return err
	}
	named := slices.Contains(k.extensions, strings.ToLower(filepath.Ext(Target(path))))
	if head == "" || k.own.MatchString(head) || named && (k.generic.MatchString(head) || !valuable.MatchString(head)) {
		return nil
	}
	return fmt.Errorf("refusing to overwrite %s: it is not %s; choose another name or delete it first", path, k.name)
}

func readHead(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	head, err := io.ReadAll(io.LimitReader(file, 4096))
	return strings.TrimLeft(string(head), "\ufeff \t\r\n"), err
}

// Target returns the file that writing to path creates or replaces, so that two outputs with the
// same target are the same file. A stream keeps its name, since several may share one terminal.
func Target(path string) string {
	if info, err := os.Stat(path); err == nil && isStream(path, info) {
		return filepath.Clean(path)
	}
	const maxLinks = 40
	for range maxLinks {
		// The path is not cleaned first, because ".." after a link leaves the link's target.
		dir, name := filepath.Split(path)
		dir, err := filepath.EvalSymlinks(dir + ".")
		if err != nil {
			break // Write reports it.
		}
		path = filepath.Join(dir, name)
		link, err := os.Readlink(path)
		if err != nil {
			break // It is not a link.
		}
		if path = link; !filepath.IsAbs(link) {
			path = dir + string(filepath.Separator) + link
		}
	}
	if cwd, err := os.Getwd(); err == nil && !filepath.IsAbs(path) {
		if cwd, err = filepath.EvalSymlinks(cwd); err == nil {
			return filepath.Join(cwd, path)
		}
	}
	return path
}
