package httpfile

import (
	"errors"
	"fmt"
	"regexp"
	"sort"
	"strconv"
	"strings"
)

var (
	// reference leaves out a brace of JSON that comes directly before it.
	reference    = regexp.MustCompile(`\{\{\s*([^{}\s][^{}\n]*?)\s*\}\}`)
	fromResponse = regexp.MustCompile(`^([\w-]+)\.(request|response)\.(body|headers)(?:\.(.*))?$`)
	// perCaller matches a variable of the environment with the number of the caller in its name.
	perCaller = regexp.MustCompile(`\{\{\s*\$(?:dotenv\s+|processEnv\s+|env\.)(\w*)\{\{\s*\$caller\s*\}\}(\w*)\s*\}\}`)
	// nested matches a variable within the name or the arguments of a dynamic one.
	nested       = regexp.MustCompile(`\{\{\s*\$[^{}\n]*\{\{[^{}\n]*\}\}[^{}\n]*\}\}`)
	errUndefined = errors.New("is not defined")
)

const howToUseResponse = "To use a response, put # @name create above its request in a file, and write {{create.response.body.$.id}}"

// definition is a line @name = value.
type definition struct {
	line  int
	value string
	// open means that it is being expanded.
	open bool
}

// expand replaces each {{variable}} of a text with its value, or with a placeholder.
func (s *source) expand(text string) (string, error) { return s.expandAt(text, s.line, false) }

// expandKnown is expand for a text that was not written for an editor, in which braces may mean something else.
func (s *source) expandKnown(text string) (string, error) { return s.expandAt(text, s.line, true) }

func (s *source) expandAt(text string, line int, keepUndefined bool) (expanded string, err error) {
	text = perCaller.ReplaceAllString(text, "{{$$callerEnv $1#$2}}")
	if match := nested.FindString(text); match != "" {
		return "", fmt.Errorf("%.60s has a variable inside a variable: want that only as in {{$dotenv TOKEN%s}}", match, Caller)
	}
	expanded = reference.ReplaceAllStringFunc(text, func(match string) string {
		if err != nil {
			return ""
		}
		name, encoded := strings.CutPrefix(reference.FindStringSubmatch(match)[1], "%")
		var value string
		value, err = s.lookUp(name, line)
		if keepUndefined && errors.Is(err, errUndefined) {
			s.note("%.60s is not a variable, so it is sent as typed. %s", match, howToUseResponse)
			value, err = literal(match), nil
		}
		if err == nil {
			err = s.grow(value)
		}
		if encoded {
			return percentEncoded(value, escapeComponent)
		}
		return value
	})
	return expanded, err
}

func (s *source) lookUp(name string, line int) (string, error) {
	if strings.HasPrefix(name, "$") {
		return s.dynamic(name)
	}
	value, found := s.scripted[name]
	if !found {
		value, found = s.scripted[anyName]
	}
	if found {
		return value.text, value.problem(name)
	}
	if d := s.definitionFor(name, line); d != nil {
		return s.valueOf(name, d)
	}
	if parts := fromResponse.FindStringSubmatch(name); parts != nil {
		value, err := s.responseValue(parts[1], parts[2], parts[3], parts[4])
		if err != nil {
			return "", fmt.Errorf("{{%.80s}}: %w", name, err)
		}
		return value, nil
	}
	return s.fromEnvironment(name)
}

// definitionFor returns the last definition above a line, or else the last of all, which is the one that VS Code takes.
func (s *source) definitionFor(name string, line int) *definition {
	all := s.definitions[name]
	if len(all) == 0 {
		return nil
	}
	above, last := sort.Search(len(all), func(i int) bool { return all[i].line >= line }), all[len(all)-1]
	if above == 0 {
		return last
	}
	if all[above-1].value != last.value && !last.open {
		s.note("{{%.60s}} has its value of line %d; VS Code would take that of line %d", name, all[above-1].line, last.line)
	}
	return all[above-1]
}

// valueOf expands a definition once for each request, so that @id = {{$guid}} has one value within it, as in VS Code.
func (s *source) valueOf(name string, d *definition) (string, error) {
	if value, known := s.expanded[d]; known {
		return value, nil
	}
	if d.open {
		return "", fmt.Errorf("{{%.60s}} is defined by itself, in line %d", name, d.line)
	}
	d.open = true
	value, err := s.expandAt(d.value, d.line, false)
	d.open = false
	if err != nil {
		return "", err
	}
	if s.expanded == nil {
		s.expanded = map[*definition]string{}
	}
	s.expanded[d] = value
	s.keepSecret(name, value)
	return value, nil
}

func (s *source) responseValue(request, side, part, path string) (string, error) {
	position, named := s.names[request]
	switch {
	case !named:
		return "", fmt.Errorf("no earlier request has that name: want a line # @name %.60s above one", request)
	case side == "request":
		return "", errors.New("only a response can be used: put the value into a line @name = value")
	case part == "headers" && path == "":
		return "", errors.New("want the name of a header, as in headers.Location")
	case part == "headers":
		return newPlaceholder("response", strconv.Itoa(position), "header", path), nil
	case path == "*" || path == "":
		return bodyPlaceholder(position, nil), nil
	case looksLikeXPath.MatchString(path):
		return xpathPlaceholder(position, path)
	}
	steps, ok := parsePath(path)
	if !ok {
		return "", errors.New("want * or a JSONPath of names and indexes, such as $.users[0].token, or an XPath that begins with /")
	}
	return bodyPlaceholder(position, steps), nil
}

func bodyPlaceholder(position int, steps []string) string {
	return newPlaceholder("response", append([]string{strconv.Itoa(position), "body"}, steps...)...)
}

var pathStep = regexp.MustCompile(`^(?:\.([\pL\pN_$@-]+)|\.?\[(?:(\d+)|'([^']*)'|"([^"]*)")\])`)

// parsePath returns the names and indexes of a JSONPath that selects one value.
func parsePath(path string) (steps []string, ok bool) {
	path, rooted := strings.CutPrefix(strings.TrimPrefix(path, "asJson."), "$")
	if !rooted {
		path = "." + path
	}
	for path != "" {
		parts := pathStep.FindStringSubmatch(path)
		if parts == nil {
			return nil, false
		}
		steps, path = append(steps, strings.Join(parts[1:], "")), path[len(parts[0]):]
	}
	return steps, true
}
