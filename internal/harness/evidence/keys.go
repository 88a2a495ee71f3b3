package evidence

import (
	"regexp"
	"slices"
	"strings"
)

// variablePart matches what differs between keys with one purpose: UUIDs,
// random tokens, and numbers such as IDs and dates.
var variablePart = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f-]{27}|[0-9a-f]{16,}|[A-Z2-7]{26}|[0-9]+`)

// Family returns a key with "#" in place of its variable parts.
func Family(key string) string {
	if mayHaveToken(key) {
		return variablePart.ReplaceAllLiteralString(key, "#")
	}
	// Most keys have at most numbers, and the regular expression would take a twentieth of a test's time for those.
	const digits = "0123456789"
	family := ""
	for i := strings.IndexAny(key, digits); i >= 0; i = strings.IndexAny(key, digits) {
		family, key = family+key[:i]+"#", strings.TrimLeft(key[i:], digits)
	}
	return family + key
}

// OnServer returns the name of a table in a run with several databases, whose tables may have equal names.
func OnServer(table, server string) string { return table + "@" + server }

var tableOnServer = regexp.MustCompile(`^([^/]+)@(?:postgres|mysql|mongodb)(/|$)`)

// mayHaveToken reports whether a key has enough letters, digits and hyphens in a row for a UUID or a random token.
func mayHaveToken(key string) bool {
	const shortestToken = 16
	length := 0
	for _, c := range []byte(key) {
		if 'a' <= c && c <= 'f' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-' {
			length++
		} else {
			length = 0
		}
		if length == shortestToken {
			return true
		}
	}
	return false
}

// Patterns selects keys. In a pattern "*" matches any text, and a result of
// [Family] matches all keys of that family. A table without the server that [OnServer] adds stands for that of any server.
type Patterns []string

// Match reports whether any pattern matches the whole key.
func (p Patterns) Match(key string) bool {
	return p.matchExactly(key) || len(p) > 0 && strings.Contains(key, "@") && p.matchExactly(tableOnServer.ReplaceAllString(key, "$1$2"))
}

func (p Patterns) matchExactly(key string) bool {
	return slices.ContainsFunc(p, func(pattern string) bool {
		fixed, _, isFamily := strings.Cut(pattern, "#")
		return glob(pattern, key) || isFamily && strings.HasPrefix(key, fixed) && pattern == Family(key)
	})
}

// RowLock, followed by the key of a row, is that of the database's own lock on the row.
const RowLock = "row:"

// MessageScheme begins the key for the messages that are published to EXCHANGE/ROUTING-KEY, or straight to QUEUE.
const MessageScheme = "amqp://"

// MatchData is Match for application data. A pattern for a URL may have either scheme, or none, and
// may be just the host, or lack the query. One for messages may lack the scheme, and the routing key.
func (p Patterns) MatchData(key string) bool {
	if destination, isMessage := strings.CutPrefix(key, MessageScheme); isMessage {
		exchange, _, _ := strings.Cut(destination, "/")
		return slices.ContainsFunc([]string{key, destination, exchange, MessageScheme + exchange}, p.Match)
	}
	address, isURL := strings.CutPrefix(key, "http://")
	if !isURL || len(p) == 0 {
		return p.Match(key)
	}
	host, _, _ := strings.Cut(address, "/")
	path, _, hasQuery := strings.Cut(key, "?")
	return slices.ContainsFunc([]string{key, address, host, key + "/", "https://" + address}, p.Match) || hasQuery && p.MatchData(path)
}

func glob(pattern, text string) bool {
	if !strings.Contains(pattern, "*") {
		return pattern == text
	}
	parts := strings.Split(pattern, "*")
	text, ok := strings.CutPrefix(text, parts[0])
	if !ok {
		return false
	}
	for _, part := range parts[1 : len(parts)-1] {
		if _, text, ok = strings.Cut(text, part); !ok {
			return false
		}
	}
	return strings.HasSuffix(text, parts[len(parts)-1])
}
