package httpfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/textfile"
)

var (
	// includeLine names a file, in which variables are expanded if there is an @. An encoding may follow that.
	includeLine   = regexp.MustCompile(`^<(@\w*)?\s+(\S.*?)\s*$`)
	strayRequest  = regexp.MustCompile(`^(GET|POST|PUT|PATCH|DELETE) +(/|http|\{\{)`)
	operationName = regexp.MustCompile(`^\s*(?i:query)\s+([^@{(\s]+)`)
)

func (s *source) readBody(q *request, lines []line) error {
	var parts []string
	comment, includes := 0, false
	for _, l := range lines {
		s.line = l.number
		if l.isComment() || len(parts) == 0 && l.isBlank() {
			if len(parts) > 0 {
				comment = cmp.Or(comment, l.number)
			}
			continue
		}
		if strayRequest.MatchString(l.text) && !q.hasType("multipart/") {
			s.note("this is sent as a part of a body; to make it a request, put ### above it")
		}
		part, included, err := s.readBodyLine(l.text)
		if err != nil {
			return err
		}
		parts, includes = append(parts, part), includes || included
	}
	q.body = strings.Join(parts, "\n")
	if comment > 0 && !json.Valid([]byte(sampled(q.body))) {
		s.line = comment
		s.note("a line that begins with # or // is left out of the body, as in VS Code; to send it, include the body with < FILE")
	}
	kind, _ := q.header("X-Request-Type")
	switch {
	case q.method == "GRAPHQL" || strings.EqualFold(kind, "GraphQL"):
		return q.wrapGraphQL()
	case q.hasType("multipart/"):
		q.body = strings.Join(parts, "\r\n")
	case q.hasType("application/x-ndjson") && !includes:
		q.body += "\n"
	case q.hasType(formType) && !includes:
		q.body = joinForm(parts)
	case !includes && len(parts) > 1 && !slices.ContainsFunc(parts[1:], func(part string) bool { return !strings.HasPrefix(part, "&") }):
		q.body = joinForm(parts)
	}
	return nil
}

func (s *source) readBodyLine(text string) (part string, included bool, err error) {
	parts := includeLine.FindStringSubmatch(text)
	if parts == nil {
		part, err = s.expand(text)
		return part, false, err
	}
	name, err := s.expand(parts[2])
	if err != nil {
		return "", true, err
	}
	if parts[1] == "" {
		part, err = s.include(name)
		return part, true, err
	}
	content, err := textfile.ReadFile(s.beside(name)) // It detects the encoding.
	if err := cmp.Or(err, s.grow(content)); err != nil {
		return "", true, err
	}
	part, err = s.expand(content)
	return part, true, err
}

var (
	spacedField   = regexp.MustCompile(`^\s*([^\s=]+) = ?(.*?)\s*$`)
	fieldBoundary = regexp.MustCompile(`\s*\n\s*&\s*|\s*&\s*\n\s*|\s+&\s+|&`)
	// escapedSyntax is how JetBrains' editors let a value have these characters.
	escapedSyntax = strings.NewReplacer("%&", "%26", "%=", "%3D", "%+", "%2B", "%%", "%25")
)

// joinForm reads both layouts of a form: VS Code's, whose lines begin with &, and JetBrains' "name = value &".
func joinForm(lines []string) string {
	fields := fieldBoundary.Split(strings.TrimSpace(outsidePlaceholders(strings.Join(lines, "\n"), escapedSyntax.Replace)), -1)
	for i, field := range fields {
		fields[i] = outsidePlaceholders(spacedField.ReplaceAllString(field, "$1=$2"), escapeURL)
	}
	return strings.Join(fields, "&")
}

// wrapGraphQL makes JSON of a query, and of the variables that may follow it after an empty line.
func (q *request) wrapGraphQL() error {
	query, variables := q.body, "{}"
	if at := strings.LastIndex(q.body, "\n\n{"); at >= 0 && variablesStart.MatchString(q.body[at:]) {
		query, variables = q.body[:at], strings.TrimSpace(q.body[at:])
	}
	if !json.Valid([]byte(sampled(variables))) {
		return errors.New("the variables of the GraphQL query are malformed: want a JSON object")
	}
	q.body = `{"query":` + jsonString(query)
	if parts := operationName.FindStringSubmatch(query); parts != nil {
		q.body += `,"operationName":` + jsonString(parts[1])
	}
	q.body += `,"variables":` + variables + "}"
	q.removeHeader("X-Request-Type")
	if q.method == "GRAPHQL" {
		q.method = "POST"
	}
	return nil
}

// variablesStart tells a JSON object from a selection set.
var variablesStart = regexp.MustCompile(`^\s*\{\s*["}]`)

func jsonString(text string) string {
	quoted, _ := json.Marshal(text) // A string always has an encoding.
	return string(quoted)
}
