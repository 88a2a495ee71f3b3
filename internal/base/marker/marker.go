// Package marker parses the lines that a program logs around its lock:
//
//	lock: acquire NAME
//	lock: acquired NAME [error]
//	lock: release NAME
//	lock: released NAME [error]
//
// A marker may be plain text, or the message of a JSON or logfmt record. The lock name, the error
// and the options (mode, permits, ttl, id) may be in the message or in fields. Other fields are
// ignored, and so is a plain remark such as "after 2 retries".
package marker

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Verb is the step that a marker reports.
type Verb string

// Acquire and Release are logged before the operation, Acquired and Released after it.
const (
	Acquire  Verb = "acquire"
	Acquired Verb = "acquired"
	Release  Verb = "release"
	Released Verb = "released"
)

// Marker is one parsed marker.
type Marker struct {
	Verb Verb
	// Lock is the name of the lock. It is never empty.
	Lock string
	// Err is the error that the operation returned. It is empty on success.
	Err string
	// MayBeRemark reports that Err is free text that does not read like an error.
	MayBeRemark bool
	// Shared reports a read lock: mode=read or mode=shared.
	Shared bool
	// Permits is the capacity of a semaphore, or 0 if the line gives none.
	Permits int
	// TTL is the lease duration, or 0 if the line gives none with an unambiguous unit.
	TTL time.Duration
	// ID optionally tells apart the goroutines or threads of one process.
	ID string
}

// Parse returns the marker in a line of output, and whether there is one.
func Parse(line string) (Marker, bool) {
	if !Mentioned(line) {
		return Marker{}, false
	}
	fields := Fields{}
	return ParseMessage(unwrap(StripColor(line), fields), fields)
}

// Mentioned is a quick test that is true for every text that contains a marker.
func Mentioned(text string) bool {
	return strings.Contains(text, "lock: acquire") || strings.Contains(text, "lock: release")
}

// ParseMessage parses the message of a log record whose other fields are already decoded. It adds
// the fields that it finds in the message to fields, which must not be nil.
func ParseMessage(message string, fields Fields) (Marker, bool) {
	prefix, verb, rest := Cut(message)
	if verb == "" {
		return Marker{}, false
	}
	name, errorText := parseArguments(prefix, rest, fields)
	if name == "" {
		return Marker{}, false
	}
	m := Marker{Verb: verb, Lock: name, Err: cmp.Or(errorText, fields.failure()), TTL: fields.ttl(), ID: fields["id"]}
	m.MayBeRemark = errorText != "" && fields.failure() == "" && !isError(errorText)
	m.Shared = strings.EqualFold(fields["mode"], "read") || strings.EqualFold(fields["mode"], "shared")
	if permits, err := strconv.ParseInt(fields["permits"], 10, 32); err == nil && permits > 0 {
		m.Permits = int(permits)
	}
	return m, true
}

// Cut splits text around the first "lock: VERB" that is not part of a longer word, such as
// "redislock:". The verb is empty if there is none.
func Cut(text string) (before string, verb Verb, after string) {
	const tag = "lock: "
	for from := 0; ; {
		i := strings.Index(text[from:], tag)
		if i < 0 {
			return text, "", ""
		}
		start := from + i
		from = start + len(tag)
		if start > 0 && !strings.ContainsRune(" \t:]|", rune(text[start-1])) {
			continue
		}
		switch word, rest := cutWord(text[from:]); Verb(word) {
		case Acquire, Acquired, Release, Released:
			return text[:start], Verb(word), rest
		}
	}
}

// parseArguments parses what follows the verb into the lock name, free error text and fields.
func parseArguments(prefix, text string, fields Fields) (name, errorText string) {
	text = cutTrailingObject(prefix, strings.TrimSpace(text), fields)
	inline := Fields{}
	name, rest := cutWord(text)
	name = trimName(name)
	if _, _, _, isField := cutField(text); isField || text == "" {
		// A first word such as user=42 is the name itself unless a field names the lock.
		inline.AddText(text)
		if named := cmp.Or(inline.first(nameKeys), fields.first(nameKeys)); named != "" {
			name, rest = named, text
		}
		clear(inline)
	}
	words := inline.AddText(rest)
	for key, value := range inline {
		fields[key] = value
	}
	switch {
	case isNil(words), IsRemark(words):
		return name, ""
	case !inline.meaningful():
		return name, rest // An error text may itself contain key=value pairs.
	default:
		return name, strings.TrimSpace(inline.failure() + " " + words)
	}
}

var colorCode = regexp.MustCompile("\x1b\\[[0-9;]*m")

// StripColor removes the ANSI color codes that console loggers write.
func StripColor(line string) string {
	if !strings.Contains(line, "\x1b[") {
		return line
	}
	return colorCode.ReplaceAllString(line, "")
}
