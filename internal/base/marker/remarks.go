package marker

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Text after the lock name is normally an error, but people also write "after 2 retries".
var (
	// remarkWords, durations and quantities are all that a plain remark consists of.
	remarkWords = strings.Fields("<nil> ok true success successfully succeeded after in for on with took waited waiting " +
		"retry retries try tries attempt attempts fencing token ttl lease expires ms s second seconds")
	duration = regexp.MustCompile(`^([\d.]+(ns|us|µs|ms|s|m|h))+$`)
	quantity = regexp.MustCompile(`^#?[\d./]+$`)

	// An error has one of failureStems anywhere, one of failureWords as a whole word, or an errorCode.
	failureStems = strings.Split(`"code"|error|fail|exception|in use|n't|cannot|unable|busy|taken|already|another|exists|refus|denied|`+
		`reject|conflict|contend|contention|timeout|timed out|deadline|cancel|abort|exceed|exhaust|expired|unavailable|unreachable|`+
		`invalid|closed|reset|broken|quorum|giving up|gave up|too many|notheld|notfound|notobtained|notacquired|notowne`, "|")
	failureWords = strings.Fields("no not nil false eof err held locked lost full down else")
	errorCode    = regexp.MustCompile(`^(E[A-Z]{4,}$|Err[A-Z]|READONLY$|LOADING$)`)
	// remarkStart matches the ways in which a remark continues a sentence, and an error does not begin.
	remarkStart = regexp.MustCompile(`(?i)^(\(|(after|for|with|by|on|at|as|until|successfully)\b)`)
)

// IsRemark reports whether text certainly describes a success.
func IsRemark(text string) bool {
	hasWord := false
	for word := range strings.FieldsSeq(text) {
		switch word = strings.ToLower(strings.Trim(word, "()[],.:;!-")); {
		case slices.Contains(remarkWords, word) || duration.MatchString(word):
			hasWord = true
		case word != "" && !quantity.MatchString(word):
			return false
		}
	}
	return hasWord
}

// isError reports whether text reads like an error.
func isError(text string) bool {
	if remarkStart.MatchString(text) {
		return false
	}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		if slices.Contains(failureWords, strings.ToLower(word)) || errorCode.MatchString(word) {
			return true
		}
	}
	lower := strings.ToLower(text)
	return slices.ContainsFunc(failureStems, func(stem string) bool { return strings.Contains(lower, stem) })
}

// trimName removes the punctuation and quotes that a sentence puts around a lock name.
func trimName(word string) string {
	// Python prints bytes as b'name'.
	if name := strings.Trim(strings.TrimRight(strings.TrimPrefix(word, "b'"), ".,:;!"), `"'`); name != "" {
		return name
	}
	return word
}
