package schemafile

import (
	"regexp"
	"slices"
	"strings"
)

// These comments divide a migration for goose, sql-migrate, dbmate, node-pg-migrate, Play and MyBatis.
var (
	beginsUp   = regexp.MustCompile(`(?i)^(--\s*\+(goose|migrate)\s+up\b|--\s*migrate:up\b|(#|--).*!ups\b)`)
	beginsDown = regexp.MustCompile(`(?i)^(--\s*\+(goose|migrate)\s+down\b|--\s*migrate:down\b|(#|--).*!downs\b|--\s*//\s*@undo\b)`)
	// node-pg-migrate runs the whole file unless that has the first of these.
	upInWords   = regexp.MustCompile(`(?im)^\s*--[\s-]*up\s+migration`)
	downInWords = regexp.MustCompile(`(?i)^--[\s-]*down\s+migration`)
)

// ternDivider may be anywhere in a line.
const ternDivider = "---- create above / drop below ----"

// dividedFor returns the tool whose comments divide a script, if that tool applies only the files at the top of a folder.
func dividedFor(script string) *naming {
	for line := range strings.Lines(script) {
		switch marker := strings.ToLower(beginsUp.FindString(strings.TrimSpace(line))); {
		case strings.Contains(marker, "goose"):
			return &goose
		case strings.Contains(marker, "migrate:"):
			return &dbmate
		case strings.Contains(marker, "+migrate"):
			return &sqlMigrate
		case strings.Contains(line, ternDivider):
			return &tern
		}
	}
	if upInWords.MatchString(script) && hasDownPart(script) { // Anyone may write the first of its comments.
		return &nodePgMigrate
	}
	return nil
}

// noStatement matches comments, space and the end of a transaction.
var noStatement = regexp.MustCompile(`(?im)(--|^#).*|/\*(?s:.*?)\*/|\bcommit\b|[\s;]+`)

func statementsOf(script string) string { return noStatement.ReplaceAllString(script, "") }

// hasDownPart reports whether [upPart] leaves out a statement.
func hasDownPart(script string) bool { return statementsOf(upPart(script)) != statementsOf(script) }

// undoHeading matches a comment that says nothing else, as "-- Down" and "-- +tool down" do.
var undoHeading = regexp.MustCompile(`(?i)^(--|#)\W*([+@]\w+\W+|\w+:\W*)?(down|downgrade|undo|rollback)(\W+(sql|migration|script))?\W*$`)

// unknownDivider returns the number of a line that may begin the down part for a tool that is not known, or 0.
func unknownDivider(script string) int {
	script = upPart(script)
	end, heading := 0, 0
	followsStatement := false
	for _, gap := range noStatement.FindAllStringIndex(script+";", -1) {
		if gap[0] > end && heading > 0 {
			return 1 + strings.Count(script[:heading], "\n")
		}
		followsStatement, end = followsStatement || gap[0] > end, min(gap[1], len(script))
		if followsStatement && script[gap[0]-1] == '\n' && undoHeading.MatchString(script[gap[0]:end]) {
			heading = gap[0]
		}
	}
	return 0
}

// breakpoint is what Drizzle writes between statements. For MySQL it is not a comment.
const breakpoint = "--> statement-breakpoint"

// upPart blanks the part of a migration that undoes it. The other lines keep their numbers.
func upPart(script string) string {
	lines, down := strings.Split(script, "\n"), false
	inWords := upInWords.MatchString(script) && !slices.ContainsFunc(lines, beginsUp.MatchString)
	for i, line := range lines {
		switch trimmed := strings.TrimSpace(line); {
		case beginsUp.MatchString(trimmed), inWords && upInWords.MatchString(trimmed):
			down, lines[i] = false, ""
		case down || beginsDown.MatchString(trimmed), inWords && downInWords.MatchString(trimmed):
			down, lines[i] = true, ""
		default:
			line, _, down = strings.Cut(line, ternDivider)
			lines[i] = strings.TrimSuffix(line, breakpoint)
		}
	}
	return strings.Join(lines, "\n")
}
