package httpfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// JetBrains' scripts are JavaScript, and are not run. All that they can do to a later request is to set a variable, so
// the common ways to do that are recognized. Any other makes its variable unusable.

const (
	// noResponse takes the place of a request's position in a script that runs before it.
	noResponse = -1
	// anyName stands for a variable whose name a script computes.
	anyName = ""
)

// scriptValue is what a script has put into a variable.
type scriptValue struct {
	text       string
	unreadable bool
	line       int
}

func (v scriptValue) problem(name string) error {
	if !v.unreadable {
		return nil
	}
	return fmt.Errorf(`{{%.60s}} may be set by the script in line %d, and scripts are not run: want the form `+
		`client.global.set("name", response.body.path) or response.headers.valueOf("Name"), with no condition`, name, v.line)
}

var (
	scriptToken = regexp.MustCompile("//.*|(?s:/\\*.*?\\*/)|\"(?:\\\\.|[^\"\\\\\n])*\"|'(?:\\\\.|[^'\\\\\n])*'|`[^`]*`|" +
		matchCall + `|[\w$]+|\?\.|[=!]==?|=>|[-+*/|&?<>]+=|&&|\|\||\S`)
	identifier = regexp.MustCompile(`^[A-Za-z_$][\w$]*$`)
	number     = regexp.MustCompile(`^(0|[1-9]\d*)$`)
	branches   = []string{"if", "for", "while", "switch", "catch", "return", "exit", "?", "&&", "||", "forEach"}
)

// script is a script as its tokens.
type script struct {
	tokens []string
	// response is the position of the request that it handles.
	response int
	// steps bounds the work on constants that refer to each other.
	steps int
}

var errScriptedHeaders = errors.New("scripts are not run, and this one changes the headers of later requests: want those in each request")

const maxScriptSteps = 1000

// interpret notes the variables that a script sets.
func (s *source) interpret(code string, response int) error {
	if err := s.grow(code); err != nil {
		return err
	}
	js := &script{response: response}
	for _, token := range scriptToken.FindAllString(code, -1) {
		if token == "?." {
			token = "."
		}
		if !strings.HasPrefix(token, "//") && !strings.HasPrefix(token, "/*") {
			js.tokens = append(js.tokens, token)
		}
	}
	conditional := slices.ContainsFunc(js.tokens, func(token string) bool { return slices.Contains(branches, token) })
	for i, token := range js.tokens {
		if token == "import" {
			s.scripted[anyName] = scriptValue{unreadable: true, line: s.line}
		}
		if i < 2 || !begins(js.tokens[i-2:], "client", ".", "global") && !begins(js.tokens[i-2:], "request", ".", "variables") {
			continue
		}
		switch call := js.tokens[i+1:]; {
		case begins(call, ".", "get"), begins(call, ".", "isEmpty"):
		case begins(call, ".", "headers"):
			return errScriptedHeaders
		case begins(call, ".", "clearAll"):
			clear(s.scripted)
		case (begins(call, ".", "set", "(") || begins(call, ".", "clear", "(")) && len(call) > 5 && isText(call[3]) && call[4] != "+":
			name := call[3][1 : len(call[3])-1]
			text, rest, ok := js.expression(call[5:])
			// A condition on a value from a response is nearly always that it is there, and without it no request is sent anyway.
			earlier, isSet := s.scripted[name]
			mayBeOther := isSet && earlier.text != text || len(s.definitions[name]) > 0 || len(responsesIn(text)) == 0
			readable := ok && call[4] == "," && begins(rest, ")") && !(conditional && mayBeOther)
			s.scripted[name] = scriptValue{text: text, unreadable: !readable, line: s.line}
		default:
			clear(s.scripted)
			s.scripted[anyName] = scriptValue{unreadable: true, line: s.line}
		}
	}
	return nil
}

func begins(tokens []string, prefix ...string) bool {
	return len(tokens) >= len(prefix) && slices.Equal(tokens[:len(prefix)], prefix)
}

// isText reports whether a token is a string without escapes and substitutions.
func isText(token string) bool {
	return len(token) >= 2 && strings.ContainsAny(token[:1], "\"'`") && !strings.Contains(token, `\`) && !strings.Contains(token, "${")
}

// operand is a text, or a part of the response.
type operand struct {
	text string
	// path begins with "response" unless the operand is a text.
	path []string
}

// expression reads an operand, or several that are joined to a string with +.
func (js *script) expression(tokens []string) (text string, rest []string, ok bool) {
	startsAsText := len(tokens) > 0 && isText(tokens[0])
	for {
		o, rest, ok := js.operand(tokens)
		switch {
		case !ok:
			return "", nil, false
		case o.path == nil:
			text += o.text
		case begins(o.path, "response", "body") && js.response != noResponse:
			text += bodyPlaceholder(js.response, o.path[2:])
		default:
			return "", nil, false
		}
		if !begins(rest, "+") || !startsAsText {
			return text, rest, true
		}
		tokens = rest[1:]
	}
}

func (js *script) operand(tokens []string) (o operand, rest []string, ok bool) {
	js.steps++
	switch {
	case len(tokens) == 0 || js.steps > maxScriptSteps:
		return o, nil, false
	case isText(tokens[0]):
		return operand{text: literal(tokens[0][1 : len(tokens[0])-1])}, tokens[1:], true
	case number.MatchString(tokens[0]):
		return operand{text: tokens[0]}, tokens[1:], true
	case tokens[0] == "response":
		o, rest, ok = operand{path: []string{"response"}}, tokens[1:], true
	case begins(tokens, "JSON", ".", "parse", "("):
		o, rest, ok = js.operand(tokens[4:])
		if !ok || !js.isBody(o.path) || !begins(rest, ")") {
			return o, nil, false
		}
		rest = rest[1:]
	case begins(tokens, "jsonPath", "("):
		o, rest, ok = js.operand(tokens[2:])
		if !ok || o.path == nil || len(rest) < 3 || rest[0] != "," || !isText(rest[1]) || rest[2] != ")" {
			return o, nil, false
		}
		steps, ok := parsePath(rest[1][1 : len(rest[1])-1])
		return operand{path: slices.Concat(o.path, steps)}, rest[3:], ok
	case begins(tokens, "xpath", "("):
		o, rest, ok = js.operand(tokens[2:])
		if !ok || !js.isBody(o.path) || len(rest) < 3 || rest[0] != "," || !isText(rest[1]) || rest[2] != ")" {
			return o, nil, false
		}
		text, err := xpathPlaceholder(js.response, rest[1][1:len(rest[1])-1])
		return operand{text: text}, rest[3:], err == nil
	default:
		o, ok = js.constant(tokens[0])
		rest = tokens[1:]
	}
	if !ok || o.path == nil {
		return o, rest, ok
	}
	return js.members(o.path, rest)
}

func (js *script) isBody(path []string) bool {
	return js.response != noResponse && slices.Equal(path, []string{"response", "body"})
}

// members follows .name and ["name"] from a part of the response.
func (js *script) members(path, tokens []string) (o operand, rest []string, ok bool) {
	for {
		switch {
		case slices.Equal(path, []string{"response", "headers"}) && begins(tokens, ".", "valueOf", "(") && len(tokens) > 4:
			name := strings.Trim(tokens[3], "\"'`")
			ok = isText(tokens[3]) && tokens[4] == ")" && js.response != noResponse
			return operand{text: newPlaceholder("response", strconv.Itoa(js.response), "header", name)}, tokens[5:], ok
		case js.isBody(path) && len(tokens) > 1 && tokens[0] == "." && matchToken.MatchString(tokens[1]):
			o.text, ok = matchPlaceholder(js.response, tokens[1])
			return o, tokens[2:], ok
		case begins(tokens, ".", "length"):
			return o, nil, false
		case len(tokens) > 1 && tokens[0] == "." && identifier.MatchString(tokens[1]):
			path, tokens = append(slices.Clip(path), tokens[1]), tokens[2:]
		case len(tokens) > 2 && tokens[0] == "[" && tokens[2] == "]" && (isText(tokens[1]) || number.MatchString(tokens[1])):
			path, tokens = append(slices.Clip(path), strings.Trim(tokens[1], "\"'`")), tokens[3:]
		default:
			return operand{path: path}, tokens, true
		}
	}
}

// constant returns the value of a name that is assigned once.
func (js *script) constant(name string) (o operand, ok bool) {
	var values [][]string
	for i, token := range js.tokens[:len(js.tokens)-1] {
		next := js.tokens[i+1]
		assigns := next == "=" || strings.HasSuffix(next, "=") && !strings.ContainsAny(next[:1], "=!<>")
		if token == name && assigns && (i == 0 || js.tokens[i-1] != ".") {
			values = append(values, js.tokens[i+1:])
		}
	}
	if len(values) != 1 || values[0][0] != "=" {
		return o, false
	}
	o, rest, ok := js.operand(values[0][1:])
	return o, ok && (len(rest) == 0 || rest[0] == ";" || rest[0] == "}" || identifier.MatchString(rest[0]))
}
