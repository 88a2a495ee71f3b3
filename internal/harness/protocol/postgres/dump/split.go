package dump

import (
	"regexp"
	"strings"
)

var (
	// lexeme is a piece of a statement inside which a semicolon means nothing, or the start of a dollar quote.
	lexeme = regexp.MustCompile(`^(?s:[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|\$(?:[\pL_][\pL\d_]*)?\$|[\pL\d_][\pL\d_$]*|.)`)
	// commentMark matches where a block comment begins or ends. They nest.
	commentMark = regexp.MustCompile(`/\*|\*/`)
)

// blankLength returns the length of the space and the comments that a text begins with.
func blankLength(script string) int {
	rest := strings.TrimLeft(script, " \t\r\n\f")
	for strings.HasPrefix(rest, "--") || strings.HasPrefix(rest, "/*") {
		if rest[0] == '-' {
			_, rest, _ = strings.Cut(rest, "\n")
		} else if length, closed := commentLength(rest); closed {
			rest = rest[length:]
		} else {
			break // The server says so.
		}
		rest = strings.TrimLeft(rest, " \t\r\n\f")
	}
	return len(script) - len(rest)
}

func commentLength(script string) (length int, closed bool) {
	for depth := 0; length == 0 || depth > 0; {
		mark := commentMark.FindStringIndex(script[length:])
		switch {
		case mark == nil:
			return 0, false
		case script[length+mark[0]] == '/':
			depth++
		default:
			depth--
		}
		length += mark[1]
	}
	return length, true
}

// statementLength returns the length of the text up to and with the semicolon that ends its first statement. As for
// psql, one in quotes, in brackets or in the body of BEGIN ATOMIC does not.
func statementLength(script string) (length int) {
	brackets, blocks, previous := 0, 0, ""
	for length += blankLength(script); length < len(script); length += blankLength(script[length:]) {
		piece := lexeme.FindString(script[length:])
		length += len(piece)
		switch word := strings.ToLower(piece); {
		case piece == ";" && brackets <= 0 && blocks == 0:
			return length
		case piece == "(":
			brackets++
		case piece == ")":
			brackets--
		case word == "atomic" && strings.EqualFold(previous, "begin"), word == "case" && blocks > 0:
			blocks++
		case word == "end" && blocks > 0:
			blocks--
		case len(piece) > 1 && piece[0] == '$':
			body, _, closed := strings.Cut(script[length:], piece)
			if !closed {
				return len(script)
			}
			length += len(body) + len(piece)
		}
		previous = piece
	}
	return length
}
