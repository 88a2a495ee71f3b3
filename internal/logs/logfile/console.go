package logfile

import (
	"slices"
	"strings"
	"unicode"
)

// levels are the names of log levels, in lower case.
var levels = []string{"trace", "debug", "info", "notice", "warn", "warning", "error", "trc", "dbg", "inf", "wrn", "err"}

// IsLevel reports whether word is the name of a log level.
func IsLevel(word string) bool {
	return slices.ContainsFunc(levels, func(level string) bool { return strings.EqualFold(level, word) })
}

// ConsoleMessage returns the message of a line in the console format of slog, zap, zerolog, klog or
// structlog: the plain words between the logger's header and the fields. It is "" if there are none.
func (r *Record) ConsoleMessage() string {
	head := r.Prefix
	if r.Format == Logfmt || r.Format == Text {
		var hasPairs bool
		if head, _, hasPairs = strings.Cut(r.OutsideLiterals, "="); hasPairs {
			head = head[:strings.LastIndexAny(head, " \t")+1]
		}
	}
	head = strings.TrimRight(head, " \t:,")
	head = head[strings.LastIndexByte(head, '\t')+1:]
	start := len(head)
	for start > 0 {
		before := strings.LastIndexByte(head[:start-1], ' ') + 1
		word := strings.Trim(head[before:start], `" `)
		if start == len(head) {
			word = strings.ReplaceAll(word, ".", "") // Only the last word may be a name such as lock.acquired.
		}
		// A lower-case "error" may begin the message.
		if IsLevel(word) && word != "error" || strings.ContainsFunc(word, func(c rune) bool { return !unicode.IsLetter(c) && c != '_' && c != '\'' }) {
			break
		}
		start = before
	}
	return strings.Trim(head[start:], `"' `)
}
