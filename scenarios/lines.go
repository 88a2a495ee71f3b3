package scenarios

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/base/textfile"
)

// A saved file states its format in a comment, which earlier releases also accept. A file without
// one has the first format.
const (
	versionPrefix = "# locksim scenario, format version "
	formatVersion = 1
)

// splitLines decodes a file into lines without trailing white space, and checks its version.
func (f *File) splitLines(text string) ([]string, error) {
	text, err := textfile.Decode(text)
	if err != nil {
		return nil, f.fault(1, 1, "%w", err)
	}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i, line := range lines {
		// Text that was copied from a web page often has no-break spaces.
		lines[i] = strings.TrimRight(strings.ReplaceAll(line, "\u00a0", " "), " \t")
	}
	if version, ok := strings.CutPrefix(lines[0], versionPrefix); ok && version != strconv.Itoa(formatVersion) {
		return nil, f.fault(1, 1, "format version %.20q: this simrun reads version %d, so it needs an upgrade", version, formatVersion)
	}
	return lines, f.checkHeaders(lines)
}

// checkHeaders refuses an indented section header, which would be read as part of the section
// above. The description at the top may quote one, and an SQL comment in the spec may look like one.
func (f *File) checkHeaders(lines []string) error {
	isSpec := func(header string) bool { return strings.Join(strings.Fields(header), " ") == "-- spec --" }
	hasSpec := slices.ContainsFunc(lines, func(line string) bool { return isMarkerLine(line) && isSpec(line) })
	freeText := true
	for i, line := range lines {
		switch header := strings.TrimSpace(line); {
		case isMarkerLine(line):
			freeText = isSpec(line)
		case !freeText && marker.MatchString(header), !hasSpec && isSpec(header):
			return f.fault(i+1, 1, "%.200q is indented: want section headers, and the top level of each section, at the start of the line", header)
		}
	}
	return nil
}

// isMarkerLine reports whether a line is meant to start a section. "---" belongs to YAML.
func isMarkerLine(line string) bool {
	return strings.HasPrefix(line, "--") && line != "---" && !strings.HasPrefix(line, "--- ")
}

var specKey = regexp.MustCompile(`^[\s{]*["']?(system|clients)["']?\s*:`)

// isBareSpec reports whether a file is plain YAML or JSON, without sections.
func isBareSpec(lines []string) bool {
	return !slices.ContainsFunc(lines, isMarkerLine) && slices.ContainsFunc(lines, specKey.MatchString)
}
