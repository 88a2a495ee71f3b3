package dialect

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"locksim/internal/harness/protocol/sqldb/schemafile"
)

var (
	setsNames = regexp.MustCompile(`(?im)^((?:/\*!\d+\s+)?SET\s+(?:NAMES\s+|character_set_client\s*=\s*))'?(\w+)'?(\s+COLLATE\s+'?\w+'?)?`)
	// piece matches what may hide a literal, the end of a statement, its first word, or a literal with its introducer.
	piece = regexp.MustCompile(`(?s)--[ \t][^\n]*|#[^\n]*|/\*[^!].*?\*/|` + quoted + `|;|(?:\b(_\w+)\s*)?(` + literal + `)|\w+`)
	// unescape holds all that mysqldump and the server escape. Any other character after a backslash stands for itself.
	unescape = map[byte]string{'0': "\x00", 'b': "\b", 'n': "\n", 'r': "\r", 't': "\t", 'Z': "\x1a", '%': `\%`, '_': `\_`}
)

// Decode prepares the bytes of a script for a session in UTF-8. Values that are not UTF-8, such as the binary ones of
// mysqldump, become hexadecimal literals. Other bytes are left for the caller, who reads them as MySQL's latin1.
func Decode(script string) (string, error) {
	charset := "latin1"
	if match := setsNames.FindStringSubmatch(script); match != nil {
		charset = strings.ToLower(match[2])
	}
	switch {
	case strings.HasPrefix(charset, "utf8") || charset == "binary" || charset == "ascii":
		return spellInHex(script, "_binary"), nil
	case charset == "latin1" && !utf8.ValidString(script):
		script = spellInHex(script, "_latin1")
	case charset == "latin1":
		return spellInHex(script, "_latin1"), nil
	case utf8.ValidString(script):
		return script, nil
	case strings.Contains(script, "_binary '"):
		return "", fmt.Errorf("binary values cannot be told from %s text: want a dump made with --hex-blob", charset)
	default:
		recoded, err := schemafile.Recode(script, charset)
		if err != nil {
			return "", err
		}
		script = recoded
	}
	return setsNames.ReplaceAllString(script, "${1}utf8mb4"), nil
}

// spellInHex rewrites the values that would not survive as text. Those without an introducer get the given one.
func spellInHex(script, introducer string) string {
	verb := ""
	return piece.ReplaceAllStringFunc(script, func(text string) string {
		match := piece.FindStringSubmatch(text)
		own, value := match[1], match[2]
		isBinary := strings.EqualFold(own, "_binary") && strings.ContainsAny(value, "\r\x00\ufeff")
		switch {
		case text == ";":
			verb = ""
		case verb == "" && !strings.ContainsRune("-#/", rune(text[0])):
			verb = strings.ToLower(text)
		case utf8.ValidString(value) && !isBinary:
		// A comment, a default or a member of an enum in a table's definition cannot be hexadecimal.
		case own != "" || slices.Contains([]string{"insert", "replace", "update"}, verb):
			if own == "" {
				own = " " + introducer
			}
			return fmt.Sprintf("%s x'%x'%s", own, unquote(value), strings.Repeat("\n", strings.Count(text, "\n")))
		}
		return text
	})
}

func unquote(literal string) string {
	var value strings.Builder
	for i := 1; i < len(literal)-1; i++ {
		if literal[i] == '\\' || literal[i] == literal[0] {
			i++
			if meaning, special := unescape[literal[i]]; special {
				value.WriteString(meaning)
				continue
			}
		}
		value.WriteByte(literal[i])
	}
	return value.String()
}
