package schemafile

import (
	"regexp"
	"strings"
)

// These comments divide a migration for goose, sql-migrate, dbmate, Play, MyBatis and tern.
var (
	beginsUp   = regexp.MustCompile(`(?i)^(--\s*\+(goose|migrate)\s+up\b|--\s*migrate:up\b|(#|--)[\s-]*!ups\b)`)
	beginsDown = regexp.MustCompile(`(?i)^(--\s*\+(goose|migrate)\s+down\b|--\s*migrate:down\b|(#|--)[\s-]*!downs\b|` +
		`--\s*//\s*@undo\b|---- create above / drop below ----)`)
)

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
	for i, line := range lines {
		switch trimmed := strings.TrimSpace(line); {
		case beginsUp.MatchString(trimmed):
			down, lines[i] = false, ""
		case down || beginsDown.MatchString(trimmed):
			down, lines[i] = true, ""
		default:
			lines[i] = strings.TrimSuffix(line, breakpoint)
		}
	}
	return strings.Join(lines, "\n")
}
