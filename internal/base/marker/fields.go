package marker

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// Fields holds the fields of a log record as text. A nested value is its JSON.
type Fields map[string]string

// The keys that loggers and their users give to each part of a marker, in order of preference.
var (
	messageKeys = []string{"msg", "message", "event", "@message", "M", "log", "text"}
	nameKeys    = []string{"lock", "lock_name", "lockName", "lock_key", "lockKey", "key", "resource", "name"}
	errorKeys   = []string{"err", "error", "error.message", "exception", "exc_info", "stack_trace"}
	successKeys = []string{"ok", "success", "acquired", "released"}
	optionKeys  = []string{"mode", "permits", "ttl", "ttl_ms", "ttlMs", "id"}
)

// UsesField reports whether a field with this key can change a marker.
func UsesField(key string) bool {
	return slices.Contains(nameKeys, key) || slices.Contains(errorKeys, key) ||
		slices.Contains(successKeys, key) || slices.Contains(optionKeys, key)
}

func (f Fields) meaningful() bool {
	for key := range f {
		if UsesField(key) {
			return true
		}
	}
	return false
}

// first returns the value of the first key that is present and not nil.
func (f Fields) first(keys []string) string {
	for _, key := range keys {
		if value := f[key]; !isNil(value) {
			return value
		}
	}
	return ""
}

// failure returns the error that the fields report, or "" if they report none.
func (f Fields) failure() string {
	if text := f.first(errorKeys); text != "" && text != "false" && text != "0" && text != "-" {
		if isObject(text) {
			return cmp.Or(gjson.Get(text, "message").String(), text)
		}
		return text
	}
	for _, key := range successKeys {
		if strings.EqualFold(f[key], "false") {
			return key + "=false"
		}
	}
	return ""
}

// MinNanoseconds is the smallest bare number that is taken as a duration in nanoseconds, which is
// how slog and logrus write one. A smaller number could be seconds or milliseconds.
const MinNanoseconds = 100_000_000

func (f Fields) ttl() time.Duration {
	if n, err := strconv.ParseInt(f["ttl"], 10, 64); err == nil && n >= MinNanoseconds {
		return time.Duration(n)
	}
	for _, text := range []string{f["ttl"], f["ttl_ms"] + "ms", f["ttlMs"] + "ms"} {
		if ttl, err := time.ParseDuration(text); err == nil && ttl > 0 {
			return ttl
		}
	}
	return 0
}

// isNil reports whether text is how some language prints the absence of a value.
func isNil(text string) bool {
	switch text {
	case "", "<nil>", "%!s(<nil>)", "null", "None", "undefined":
		return true
	}
	return false
}

// unwrap returns the message of a JSON or logfmt record and stores its fields. It returns any other
// line unchanged.
func unwrap(line string, fields Fields) string {
	head, _, _ := strings.Cut(line, "lock: ")
	if brace := strings.IndexByte(head, '{'); brace >= 0 && isObject(line[brace:]) {
		fields.addObject(line[brace:])
		return fields.message()
	}
	if strings.Contains(head, `="`) {
		if words := fields.AddText(line); !Mentioned(words) {
			return fields.message()
		}
	}
	return line
}

func (f Fields) message() string {
	for _, key := range messageKeys {
		if Mentioned(f[key]) {
			return StripColor(f[key])
		}
	}
	return ""
}

// maxBrackets bounds the recursion of the JSON validator.
const maxBrackets = 10_000

func isObject(text string) bool {
	return strings.HasPrefix(text, "{") && strings.Count(text, "{")+strings.Count(text, "[") <= maxBrackets && gjson.Valid(text)
}

func (f Fields) addObject(object string) {
	for key, value := range gjson.Parse(object).ForEach {
		f[key.Str] = value.String()
	}
}

var levelName = regexp.MustCompile(`(?i)\b(trace|debug|verbose|info|warn|warning|error)\b`)

// cutTrailingObject moves the JSON object that zap and winston print after a message into fields.
// An object without a known key, on a line without a log level, is left in place as error text.
func cutTrailingObject(prefix, text string, fields Fields) string {
	start := strings.Index(text, `{"`)
	if start < 0 && strings.HasSuffix(text, " {}") {
		start = len(text) - len("{}")
	}
	if start < 0 || start > 0 && !isSpace(rune(text[start-1])) || !isObject(text[start:]) {
		return text
	}
	object := Fields{}
	object.addObject(text[start:])
	if !object.meaningful() && !levelName.MatchString(prefix) {
		return text
	}
	fields.addObject(text[start:])
	return strings.TrimSpace(text[:start])
}

// AddText stores the key=value pairs in text and returns the remaining words. Unlike a logfmt
// parser, it accepts any prose between the pairs.
func (f Fields) AddText(text string) string {
	var words []string
	for text = strings.TrimSpace(text); text != ""; {
		if key, value, rest, ok := cutField(text); ok {
			f[key], text = value, rest
			continue
		}
		var word string
		word, text = cutWord(text)
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// cutField splits a leading key=value, key="value" or key='value' from text.
func cutField(text string) (key, value, rest string, ok bool) {
	word, rest := cutWord(text)
	key, value, ok = strings.Cut(word, "=")
	if !ok || key == "" || strings.ContainsAny(key, `"'(){}[]/:?,`) {
		return "", "", text, false
	}
	tail := text[len(key)+1:]
	if quoted, err := strconv.QuotedPrefix(tail); err == nil {
		value, _ = strconv.Unquote(quoted) // QuotedPrefix has validated it.
		rest = tail[len(quoted):]
	} else if strings.HasPrefix(tail, "'") && strings.Contains(tail[1:], "'") {
		value, rest, _ = strings.Cut(tail[1:], "'")
	}
	return key, value, strings.TrimLeftFunc(rest, isSpace), true
}

func cutWord(text string) (word, rest string) {
	end := strings.IndexFunc(text, isSpace)
	if end < 0 {
		return text, ""
	}
	return text[:end], strings.TrimLeftFunc(text[end:], isSpace)
}

func isSpace(r rune) bool { return r == ' ' || r == '\t' || r == '\r' || r == '\n' }
