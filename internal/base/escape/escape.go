// Package escape keeps text from users and their files from acting as terminal codes, markup or
// shell syntax.
package escape

import (
	"html"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"al.essio.dev/pkg/shellescape"
)

// Line returns text as one printable line. Control characters, bidirectional overrides and invalid
// UTF-8 become Go escapes such as \n and \x1b. Applying it twice changes nothing further.
func Line(text string) string { return escapeExcept(text, "") }

// Text is like Line, but keeps newlines and tabs.
func Text(text string) string { return escapeExcept(text, "\n\t") }

// XML returns text for use in an element or a quoted attribute of SVG or HTML.
func XML(text string) string { return html.EscapeString(Text(text)) }

func escapeExcept(text, keep string) string {
	if !strings.ContainsFunc(text, unprintable) {
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if unprintable(r) && !strings.ContainsRune(keep, r) {
			b.WriteString(strings.Trim(strconv.Quote(text[:size]), `"`))
		} else {
			b.WriteString(text[:size])
		}
		text = text[size:]
	}
	return b.String()
}

func unprintable(r rune) bool {
	if r <= unicode.MaxLatin1 {
		return unicode.IsControl(r)
	}
	return r == utf8.RuneError || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp, unicode.Noncharacter_Code_Point)
}

// Shell quotes word, if necessary, so that a shell reads it as one argument. A word with control
// characters uses the $'...' form, so the result is also safe to print.
func Shell(word string) string {
	if Line(word) == word {
		return shellescape.Quote(word)
	}
	return "$'" + Line(strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(word)) + "'"
}

// Operand returns a path in a form that a command does not take for a flag. "-" stays as it is.
func Operand(path string) string {
	if path != "-" && strings.HasPrefix(path, "-") {
		return "./" + path
	}
	return path
}

// Command returns a command line that a shell splits into exactly these words.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Shell(word)
	}
	return strings.Join(quoted, " ")
}
