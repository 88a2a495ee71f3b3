package httpfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/limits"
	"locksim/internal/base/textfile"
)

var (
	definitionLine = regexp.MustCompile(`^\s*@([^\s=]+)\s*=\s*(.*?)\s*$`)
	directiveLine  = regexp.MustCompile(`^\s*(?:#+|//+)\s*@([\w-]+)[\s=]*(\S*)`)
	// scriptLine begins a script, or names its file: after < for before the request, and after > for after the response.
	scriptLine = regexp.MustCompile(`^\s*([<>])\s*(?:\{%|\s(\S.*\.[mc]?js)\s*$)`)
	// outputLine says where an editor has saved a response, or is to save it.
	outputLine = regexp.MustCompile(`^(<>|>>!?) +\S`)
	statusLine = regexp.MustCompile(`^HTTP/[\d.]+ \d{3}\b`)
)

// line is a line of a file, with its number.
type line struct {
	number int
	text   string
}

func (l line) isBlank() bool { return strings.TrimSpace(l.text) == "" }

func (l line) isComment() bool {
	text := strings.TrimSpace(l.text)
	return strings.HasPrefix(text, "#") || strings.HasPrefix(text, "//")
}

// isFiller reports whether a line before or after a request is no part of it.
func (l line) isFiller() bool {
	return l.isBlank() || l.isComment() || definitionLine.MatchString(l.text)
}

func (s *source) readFile(text string) error {
	blocks := [][]line{nil}
	for i, text := range strings.Split(text, "\n") {
		if strings.HasPrefix(strings.TrimSpace(text), "###") {
			blocks = append(blocks, nil)
		}
		blocks[len(blocks)-1] = append(blocks[len(blocks)-1], line{i + 1, text})
		if parts := definitionLine.FindStringSubmatch(text); parts != nil {
			s.definitions[parts[1]] = append(s.definitions[parts[1]], &definition{line: i + 1, value: parts[2]})
		}
	}
	collects := s.Collecting && s.path != ""
	var lasting error // It is a problem of all later requests too.
	for _, block := range blocks {
		before := len(s.requests)
		err := s.readBlock(block)
		if err != nil {
			err = fmt.Errorf("line %d: %w", s.line, err)
		}
		if errors.Is(err, errScriptedHeaders) {
			lasting = err
		}
		switch {
		case err != nil && (!collects || len(blocks) == 1 || s.added > limits.MaxExpansion):
			return err
		case err != nil || lasting != nil && len(s.requests) > before:
			s.skipBlock(block, before, cmp.Or(err, lasting))
		}
		if collects && len(s.requests)-s.first > maxRequests {
			return errTooMany
		}
	}
	if len(s.requests) == s.first {
		return errors.New("there is no request: " + wantRequestLine)
	}
	if !collects {
		return nil
	}
	s.keepService(hostName, "")
	return s.settle()
}

// skipBlock gives a problem to the requests of a block, which begin at a position, and to those that will use their responses.
func (s *source) skipBlock(lines []line, position int, problem error) {
	text := join(lines)
	s.Secrets.Scan(text)
	q := unsendable("request", fmt.Sprintf("in line %d", s.line), problem)
	for _, l := range slices.Backward(lines) {
		if parts := directiveLine.FindStringSubmatch(l.text); parts != nil && parts[1] == "name" {
			s.names[parts[2]] = position
		}
		if parts := requestLine.FindStringSubmatch(strings.TrimSpace(l.text)); parts != nil && !l.isFiller() {
			q = unsendable(cmp.Or(parts[1], "GET"), parts[2], problem)
		}
		if parts := scriptLine.FindStringSubmatch(l.text); parts != nil && parts[2] != "" {
			code, err := textfile.ReadFile(s.beside(parts[2]))
			if err != nil {
				s.scripted[anyName] = scriptValue{unreadable: true, line: l.number}
			}
			text += code
		}
	}
	for _, parts := range setCall.FindAllStringSubmatch(text, -1) {
		s.scripted[parts[1]] = scriptValue{text: bodyPlaceholder(position, nil), line: s.line}
	}
	if len(s.requests) == position {
		s.requests, s.expanded = append(s.requests, q), nil
	}
	for _, q := range s.requests[position:] {
		q.problem = problem
	}
}

// readBlock reads the lines from one ### to the next.
func (s *source) readBlock(lines []line) (err error) {
	directives := map[string]string{}
	for len(lines) > 0 && (lines[0].isFiller() || scriptLine.MatchString(lines[0].text)) {
		if parts := directiveLine.FindStringSubmatch(lines[0].text); parts != nil {
			directives[parts[1]] = parts[2]
		}
		if lines[0].isFiller() {
			lines = lines[1:]
			continue
		}
		lines, err = s.readScript(lines, noResponse)
		if err != nil {
			return err
		}
	}
	if len(lines) == 0 || statusLine.MatchString(lines[0].text) { // VS Code skips a pasted response too.
		return nil
	}
	first, end := len(s.requests), 0
	for end < len(lines) && !endsRequest(lines[end].text) {
		end++
	}
	if err := s.readRequest(lines[:max(end, 1)]); err != nil {
		return err
	}
	for _, q := range s.requests[first:] {
		_, q.noCookies = directives["no-cookie-jar"]
	}
	if name := directives["name"]; name != "" {
		s.names[name] = first
	}
	return s.readAfterRequest(lines[max(end, 1):])
}

func endsRequest(text string) bool {
	parts := scriptLine.FindStringSubmatch(text)
	return outputLine.MatchString(text) || parts != nil && (parts[1] == ">" || parts[2] == "")
}

func (s *source) readAfterRequest(lines []line) (err error) {
	for len(lines) > 0 && err == nil {
		s.line = lines[0].number
		switch text := lines[0].text; {
		case lines[0].isFiller() || outputLine.MatchString(text):
			lines = lines[1:]
		case scriptLine.MatchString(text) && strings.TrimSpace(text)[0] == '>':
			lines, err = s.readScript(lines, len(s.requests)-1)
		default:
			err = fmt.Errorf("%.40q follows the end of a request: want ### before the next one", text)
		}
	}
	return err
}

// readScript reads the script that begins in the first line, and returns the lines after it.
func (s *source) readScript(lines []line, response int) (rest []line, err error) {
	s.line = lines[0].number
	if name := scriptLine.FindStringSubmatch(lines[0].text)[2]; name != "" {
		code, err := textfile.ReadFile(s.beside(name))
		if err != nil {
			return nil, err
		}
		return lines[1:], s.interpret(code, response)
	}
	for i, l := range lines {
		if strings.Contains(l.text, "%}") {
			_, code, _ := strings.Cut(join(lines[:i+1]), "{%")
			code, _, _ = strings.Cut(code, "%}")
			return lines[i+1:], s.interpret(code, response)
		}
	}
	return nil, errors.New("the script never ends: want %}")
}

func join(lines []line) string {
	texts := make([]string, len(lines))
	for i, l := range lines {
		texts[i] = l.text
	}
	return strings.Join(texts, "\n")
}

func (s *source) readRequest(lines []line) error {
	for len(lines) > 1 && lines[len(lines)-1].isFiller() {
		lines = lines[:len(lines)-1]
	}
	first := lines[0].number
	s.line = first
	if curlCommand.MatchString(lines[0].text) {
		return s.readCurl(join(lines))
	}
	q, lines, err := s.readRequestLine(lines)
	if err != nil {
		return err
	}
	for ; len(lines) > 0 && !lines[0].isBlank(); lines = lines[1:] {
		if err := s.readHeader(q, lines[0]); err != nil {
			return err
		}
	}
	if err := s.readBody(q, lines); err != nil {
		return err
	}
	s.line = first
	return s.add(q)
}

// readRequestLine also takes the lines that continue the address, and returns those after them.
func (s *source) readRequestLine(lines []line) (q *request, rest []line, err error) {
	text := strings.TrimSpace(lines[0].text)
	for rest = lines[1:]; len(rest) > 0 && !rest[0].isBlank(); rest = rest[1:] {
		if rest[0].isComment() {
			continue
		}
		part := strings.TrimSpace(rest[0].text)
		isIndented := !strings.HasPrefix(rest[0].text, part)
		isAnnounced := strings.ContainsAny(text[len(text)-1:], "/?&") && isIndented && !headerLine.MatchString(part)
		if !isAnnounced && !strings.ContainsAny(part[:1], "/?&") {
			break
		}
		text, part = withoutVersion(text), withoutVersion(part)
		if part[0] == '?' && strings.Contains(text, "?") {
			part = "&" + part[1:]
		}
		text += part
	}
	text, err = s.expand(text)
	if err != nil {
		return nil, nil, err
	}
	// The editors encode a space in a query. One in a path is more likely the beginning of a body.
	if path, query, found := strings.Cut(withoutVersion(text), "?"); found && !strings.Contains(query, " {\"") {
		text = path + "?" + strings.ReplaceAll(query, " ", "%20")
	}
	q, err = parseRequestLine(text)
	return q, rest, err
}

var trailingVersion = regexp.MustCompile(`\s+HTTP/[\d.]+( \(Prior Knowledge\))?\s*$`)

func withoutVersion(text string) string { return trailingVersion.ReplaceAllString(text, "") }

func (s *source) readHeader(q *request, l line) error {
	if l.isFiller() {
		return nil
	}
	s.line = l.number
	text, err := s.expand(l.text)
	if err != nil {
		return err
	}
	parts := headerLine.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return fmt.Errorf("%.40q: want a header such as Accept: */*, or an empty line before the body", strings.TrimSpace(l.text))
	}
	q.headers = append(q.headers, header{parts[1], parts[2]})
	return nil
}
