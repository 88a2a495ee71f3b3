package marker

import (
	"regexp"
	"strings"
)

// Text after the lock name is normally an error, but people also write "after 2 retries".
var (
	// remarkWord and quantity are all that a plain remark consists of.
	remarkWord = regexp.MustCompile(`(?i)^(ok|true|success|successfully|succeeded|after|in|for|on|with|took|waited|waiting|` +
		`retry|retries|try|tries|attempts?|fencing|token|ttl|lease|expires|ms|s|seconds?|([\d.]+(ns|us|µs|ms|s|m|h))+)$`)
	quantity = regexp.MustCompile(`^#?[\d./]+$`)

	failureWord = regexp.MustCompile(`(?i)"code"|\berr|error|fail|exception|\b(no|not|nil|false|eof|held|locked|lost|full|down|in use)\b|not_?(held|found|obtained|acquired|owne)|n't|` +
		`cannot|unable|busy|taken|already|another|else\b|exists|refus|denied|reject|conflict|conten[dt]|time[d ]*out|deadline|cancel|abort|` +
		`exceed|exhaust|expired|unavailable|unreachable|invalid|closed|reset|broken|quorum|giv(e|ing) up|gave up|too many|\b(?-i:E[A-Z]{4,}|READONLY|LOADING)\b`)
	// remarkStart matches the ways in which a remark continues a sentence, and an error does not begin.
	remarkStart = regexp.MustCompile(`(?i)^(\(|(after|for|with|by|on|at|as|until|successfully)\b)`)
)

// isRemark reports whether text certainly describes a success.
func isRemark(text string) bool {
	hasWord := false
	for word := range strings.FieldsSeq(text) {
		switch word = strings.Trim(word, "()[],.:;!-"); {
		case word == "<nil>" || remarkWord.MatchString(word):
			hasWord = true
		case word != "" && !quantity.MatchString(word):
			return false
		}
	}
	return hasWord
}

// isError reports whether text certainly describes a failure.
func isError(text string) bool {
	return failureWord.MatchString(text) && !remarkStart.MatchString(text)
}

// trimName removes the punctuation and quotes that a sentence puts around a lock name.
func trimName(word string) string {
	// Python prints bytes as b'name'.
	if name := strings.Trim(strings.TrimRight(strings.TrimPrefix(word, "b'"), ".,:;!"), `"'`); name != "" {
		return name
	}
	return word
}
