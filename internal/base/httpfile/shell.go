package httpfile

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var (
	// cmdForm matches the carets with which browsers on Windows quote a word or continue a line.
	cmdForm       = regexp.MustCompile(`^[^']*?\s\^["\n]`)
	wordReference = regexp.MustCompile(`^` + reference.String())
	substitution  = regexp.MustCompile("^(`|\\$[\\w{(])")
	ansiEscape    = regexp.MustCompile(`(?s)\\(x[[:xdigit:]]{1,2}|u[[:xdigit:]]{1,4}|U[[:xdigit:]]{1,8}|[0-7]{1,3}|.)`)
	ansiQuoted    = regexp.MustCompile(`(?s)^\$'((?:\\.|[^'\\])*)'`)
	continuation  = regexp.MustCompile(`^\\[ \t]*\n`)
	optionBelow   = regexp.MustCompile(`^\n\s*-`)
	errOpenQuote  = errors.New("a quote of the curl command is never closed")
)

// commands collects the words of a shell's commands.
type commands struct {
	all     [][]string
	current []string
	word    strings.Builder
	// inWord tells an empty word from none.
	inWord bool
}

func (c *commands) write(text string) {
	c.word.WriteString(text)
	c.inWord = true
}

func (c *commands) endWord() {
	if c.inWord {
		c.current = append(c.current, c.word.String())
	}
	c.word.Reset()
	c.inWord = false
}

func (c *commands) endCommand() {
	c.endWord()
	if len(c.current) > 0 {
		c.all, c.current = append(c.all, c.current), nil
	}
}

// splitCommands does what bash or cmd.exe would, and refuses whatever needs more than the text.
func splitCommands(text string) (all [][]string, err error) {
	if cmdForm.MatchString(text) {
		return splitCmd(text)
	}
	var c commands
	for text != "" && err == nil {
		text, err = c.takeBash(text)
	}
	c.endCommand()
	return c.all, err
}

func (c *commands) takeBash(text string) (rest string, err error) {
	switch first := text[0]; {
	case first == '\\' && continuation.MatchString(text):
		return text[len(continuation.FindString(text)):], nil
	case first == '\\':
		c.write(text[1:min(2, len(text))])
		return text[min(2, len(text)):], nil
	case first == ' ', first == '\t', first == '\n' && optionBelow.MatchString(text): // VS Code needs no backslash there.
		c.endWord()
	case strings.HasPrefix(text, "\u00a0"): // Web pages and chats put it in the place of a space.
		c.endWord()
		return text[len("\u00a0"):], nil
	case first == '\n', first == ';':
		c.endCommand()
	case strings.HasPrefix(text, "&&"):
		c.endCommand()
		return text[2:], nil
	case first == '#' && !c.inWord:
		comment, _, _ := strings.Cut(text, "\n")
		return text[len(comment):], nil
	case first == '\'':
		quoted, rest, closed := strings.Cut(text[1:], "'")
		if !closed {
			return "", errOpenQuote
		}
		c.write(quoted)
		return rest, nil
	case strings.HasPrefix(text, "$'"):
		parts := ansiQuoted.FindStringSubmatch(text)
		if parts == nil {
			return "", errOpenQuote
		}
		c.write(ansiEscape.ReplaceAllStringFunc(parts[1], unescapeANSI))
		return text[len(parts[0]):], nil
	case first == '"':
		return c.takeDoubleQuoted(text[1:])
	case strings.IndexByte("|&<>()", first) >= 0:
		return "", fmt.Errorf("%.20q is shell syntax: want only curl commands, with quotes around the URL and the data", text)
	case strings.HasPrefix(text, "“"), strings.HasPrefix(text, "‘"):
		return "", fmt.Errorf("%.20q has a typographic quote: want ' or \"", text)
	default:
		return c.takeCharacter(text)
	}
	return text[1:], nil
}

// takeCharacter takes a byte at which bash would substitute, or a whole {{variable}}.
func (c *commands) takeCharacter(text string) (rest string, err error) {
	if substitution.MatchString(text) {
		return "", fmt.Errorf("%.20q needs a shell: want the value or a {{variable}}, in the form of bash or cmd, not PowerShell", text)
	}
	size := max(1, len(wordReference.FindString(text)))
	c.write(text[:size])
	return text[size:], nil
}

func (c *commands) takeDoubleQuoted(text string) (rest string, err error) {
	c.write("")
	for err == nil {
		switch {
		case text == "":
			return "", errOpenQuote
		case strings.HasPrefix(text, `""`):
			return "", errors.New(`"" within quotes is a quote to cmd.exe, and nothing to bash: want "Copy as cURL (bash)"`)
		case text[0] == '"':
			return text[1:], nil
		case strings.HasPrefix(text, "\\\n"):
			text = text[2:]
		case text[0] == '\\' && len(text) > 1 && strings.IndexByte("$`\"\\", text[1]) >= 0:
			c.write(text[1:2])
			text = text[2:]
		default:
			text, err = c.takeCharacter(text)
		}
	}
	return "", err
}

// unescapeANSI resolves one escape of $'...'.
func unescapeANSI(escape string) string {
	if i := strings.IndexByte(`abeEfnrtv\'"?`, escape[1]); i >= 0 {
		return "\a\b\x1b\x1b\f\n\r\t\v\\'\"?"[i : i+1]
	}
	digits, base := escape[1:], 8
	if strings.IndexByte("xuU", escape[1]) >= 0 {
		digits, base = escape[2:], 16
	}
	code, err := strconv.ParseUint(digits, base, 32)
	switch {
	case err != nil: // Bash keeps an unknown escape.
		return escape
	case escape[1] == 'u' || escape[1] == 'U':
		return string(rune(code))
	}
	return string([]byte{byte(code)})
}

// splitCmd first removes the carets as cmd.exe does, and then splits the words as a Windows program does.
func splitCmd(text string) ([][]string, error) {
	var c commands
	var command []byte
	quoted := false
	for i := 0; i <= len(text); i++ {
		switch {
		case i == len(text), !quoted && (text[i] == '\n' || text[i] == '&'):
			if err := c.takeWindows(string(command)); err != nil {
				return nil, err
			}
			command = nil
		case quoted || text[i] != '^':
			quoted = quoted != (text[i] == '"')
			command = append(command, text[i])
		default:
			if strings.HasPrefix(text[i:], "^\n") {
				i++
			}
			if i+1 < len(text) {
				i++
				command = append(command, text[i])
			}
		}
	}
	return c.all, nil
}

func (c *commands) takeWindows(text string) error {
	quoted := false
	for text != "" {
		rest := strings.TrimLeft(text, `\`)
		switch backslashes := len(text) - len(rest); {
		case strings.HasPrefix(rest, `"`):
			c.write(text[:backslashes/2])
			if backslashes%2 == 1 {
				c.write(`"`)
			} else if quoted && strings.HasPrefix(rest, `""`) {
				c.write(`"`)
				rest = rest[1:]
			} else {
				quoted = !quoted
			}
		case backslashes > 1: // Browsers double every backslash, but Windows undoes that only before a quote.
			return errors.New(`the cmd form does not tell one backslash from two: want "Copy as cURL (bash)"`)
		case backslashes == 1:
			c.write(`\`)
			text = rest
			continue
		case !quoted && (rest[0] == ' ' || rest[0] == '\t'):
			c.endWord()
		default:
			c.write(rest[:1])
		}
		text = rest[1:]
	}
	if quoted {
		return errOpenQuote
	}
	c.endCommand()
	return nil
}
