package logfile

import (
	"strconv"
	"strings"
	"unicode"
)

// A literal is an object as a language or a log pattern prints it. None of these has a specification:
//
//	{ lock: 'a', ttl: 30 }     Node.js
//	{'lock': 'a', 'ttl': 30}   Python
//	{lock=a, ttl=30}           Java; also in round or square brackets, and without commas
//	map[lock:a ttl:30]         Go; also {Lock:a TTL:30}

// Literal is an object that is printed in a line of text. It may be the record, add to it, or be about
// something else, so its fields are kept apart from those of the line.
type Literal struct {
	// Type is the text before the opening bracket, such as "Job" or "print(", or "".
	Type   string
	Fields []Field
	// After is the rest of the line.
	After string
}

// cutLiterals fills r.Literals, and returns the line with a tab in place of each. A literal that is
// quoted stays as it is, and one that is the value of a logfmt field keeps only its first pair.
func (r *Record) cutLiterals(line string) string {
	if !strings.ContainsAny(line, "{[(") {
		return line
	}
	var outside strings.Builder
	copied, word, inValue := 0, 0, false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case c == '"', c == '\'' && i > 0 && line[i-1] == '=':
			i += quotedLength(line[i:]) - 1
		case c == '=':
			inValue = true
		case isBlank(c):
			word, inValue = i+1, false
		case isOpener(c):
			literal := Literal{Type: strings.TrimPrefix(line[word:i], "&")}
			separator := literalSeparator(line[i:], literal.Type == "map")
			if separator == 0 || inValue && separator != '=' {
				continue
			}
			length, closed := literal.parse("", line[i:], separator)
			if !closed {
				i = len(line) // Trying every later bracket would be quadratic.
				continue
			}
			end := i + length
			if inValue {
				word = i + strings.IndexAny(line[i:end]+" ", ", \t\n")
			} else {
				if literal.After = line[end:]; literal.Type == "map" || !strings.ContainsFunc(literal.Type, unicode.IsLetter) || strings.HasSuffix(literal.Type, ":") {
					literal.Type, word = "", i
				}
				r.Literals = append(r.Literals, literal)
			}
			if word < end {
				outside.WriteString(line[copied:word] + "\t")
				copied = end
			}
			word, i = end, end-1
		}
	}
	if copied == 0 {
		return line
	}
	return outside.String() + line[copied:]
}

// literalSeparator returns the character between the keys and values of the literal with which text
// starts, or 0 if it is none. A colon in other brackets is usually prose or a line number.
func literalSeparator(text string, isGoMap bool) byte {
	_, rest := cutKey(trimBlanks(text[1:]))
	if strings.HasPrefix(rest, "=") || strings.HasPrefix(rest, ":") && (text[0] == '{' || isGoMap) {
		return rest[0]
	}
	return 0
}

// parse adds the fields of the literal with which text starts, and returns its length.
func (l *Literal) parse(prefix, text string, separator byte) (length int, closed bool) {
	for rest := text[1:]; ; {
		if rest = strings.TrimLeft(rest, ",; \t\n"); rest != "" && isCloser(rest[0]) {
			return len(text) - len(rest) + 1, true
		}
		key, afterKey := cutKey(rest)
		if afterKey == "" || afterKey[0] != separator {
			return 0, false
		}
		end := 1 + valueLength(afterKey[1:], separator)
		value := strings.TrimSpace(afterKey[1:end])
		l.Fields, rest = append(l.Fields, Field{prefix + key, unquote(value)}), afterKey[end:]
		if strings.HasPrefix(value, "{") && len(prefix+key) <= maxGroupKey && literalSeparator(value, false) == separator {
			l.parse(prefix+key+".", value, separator)
		}
	}
}

// cutKey splits a bare or quoted key from text. If there is none, both results are empty.
func cutKey(text string) (key, rest string) {
	const longest = 100
	head := text[:min(len(text), longest)]
	if head != "" && isQuote(head[0]) {
		end := quotedLength(head)
		return unquote(head[:end]), text[end:]
	}
	end := 0
	for end < len(head) && (isLetter(head[end]) || end > 0 && strings.IndexByte("0123456789.-", head[end]) >= 0) {
		end++
	}
	if end == 0 {
		return "", ""
	}
	return text[:end], text[end:]
}

// valueLength returns the length of a value, which ends with its literal or before the next key.
func valueLength(text string, separator byte) int {
	// Where a space follows the colon, only a comma separates two fields.
	needsComma := separator == ':' && text != "" && isBlank(text[0])
	for i, depth := 0, 0; i < len(text); i++ {
		switch c := text[i]; {
		case isQuote(c) && (i == 0 || !isLetter(text[i-1]) || text[i-1] == 'b' && (i == 1 || text[i-2] == ' ')):
			i += quotedLength(text[i:]) - 1
		case isOpener(c):
			depth++
		case isCloser(c):
			if depth--; depth < 0 {
				return i
			}
		case depth == 0 && (c == ',' || !needsComma && (c == ';' || isBlank(c))):
			next := trimBlanks(text[i+1:])
			if _, rest := cutKey(next); rest != "" && rest[0] == separator || next != "" && isCloser(next[0]) {
				return i
			}
			i = len(text) - len(next) - 1
		}
	}
	return len(text)
}

// quotedLength returns the length of the string with which text starts, or of text if it never ends.
func quotedLength(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case text[0]:
			return i + 1
		}
	}
	return len(text)
}

// unquote removes the quotes of a string or of Python's bytes, and returns any other value as it is.
func unquote(value string) string {
	text := strings.TrimPrefix(value, "b")
	if len(text) < 2 || !isQuote(text[0]) || text[len(text)-1] != text[0] {
		return value
	}
	text = text[1 : len(text)-1]
	if !strings.Contains(text, `\`) {
		return text
	}
	if decoded, err := strconv.Unquote(`"` + strings.ReplaceAll(text, `\'`, "'") + `"`); err == nil {
		return decoded
	}
	return text
}

func trimBlanks(text string) string { return strings.TrimLeft(text, " \t\n") }

func isBlank(c byte) bool  { return c == ' ' || c == '\t' || c == '\n' }
func isQuote(c byte) bool  { return c == '"' || c == '\'' || c == '`' }
func isOpener(c byte) bool { return c == '{' || c == '[' || c == '(' }
func isCloser(c byte) bool { return c == '}' || c == ']' || c == ')' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c == '@' }
