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

// dividedFor returns the tool whose comments divide a script, if that tool applies only the numbered files at the top of a folder.
func dividedFor(script string) *naming {
	for line := range strings.Lines(script) {
		switch marker := strings.ToLower(beginsUp.FindString(strings.TrimSpace(line))); {
		case strings.Contains(marker, "goose"):
			return &goose
		case strings.Contains(marker, "migrate:"):
			return &dbmate
		}
	}
	return nil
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
