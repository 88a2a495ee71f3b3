// Package httpfile reads HTTP requests as people write them: on one line, as a curl command, in the .http files
// of VS Code's REST Client and of JetBrains' IDEs, in Postman collections, or in HAR recordings. It returns each as
// the text of a [Template], which a [Session] turns into the bytes that one caller sends.
package httpfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/limits"
	"locksim/internal/base/secret"
	"locksim/internal/base/textfile"
)

// Reader collects the requests of several arguments. A request may use the response to any earlier one.
type Reader struct {
	// Env holds the NAME=value pairs for {{$dotenv NAME}} and its relatives. A later one replaces an earlier one.
	// They also override the variables of a Postman collection.
	Env []string
	// Environments holds the texts for which [IsEnvironment] holds. A later one overrides an earlier one.
	Environments []string
	// Collecting means that a request of a file that cannot be sent goes to Skipped, as long as another can.
	Collecting bool
	Skipped    []Skipped
	// Hosts names those of a file that are the service. Without any, the likeliest is chosen.
	Hosts []string
	// Secrets gets the credentials in the files. Read makes it if it is nil.
	Secrets *secret.Set
	// Notes says which reading was used wherever there was a choice.
	Notes    []string
	requests []*request
	// names holds the position of each request that has a name.
	names map[string]int
	// scripted holds what the scripts so far have set.
	scripted map[string]scriptValue
	// draws counts the random values so far, so that each is a different one.
	draws int
	// jars names the files to which curl commands would save their cookies.
	jars  []string
	files map[string]loadedFile
}

// Read adds the requests that an argument stands for: a file's if it names one, else its own.
func (r *Reader) Read(argument string) error {
	if r.names == nil {
		r.names, r.scripted = map[string]int{}, map[string]scriptValue{}
	}
	if r.Secrets == nil {
		r.Secrets = &secret.Set{}
	}
	s := &source{Reader: r, first: len(r.requests), definitions: map[string][]*definition{}}
	if !namesFile(argument) {
		return s.readArgument(argument)
	}
	text, err := r.load(argument)
	if err != nil {
		return err
	}
	s.path = argument
	return s.readAnyFormat(text)
}

// Requests returns the texts of the templates.
func (r *Reader) Requests() (texts []string) {
	for _, q := range r.requests {
		r.markUsedBy(q)
	}
	for i, q := range r.requests {
		t := Template{Wire: q.wire(), Cookies: len(r.requests) > 1 && !q.noCookies, Used: q.used}
		t.Variables = placeholder.MatchString(t.Wire)
		t.Login = i < len(r.requests)-1 && (q.authorizes || loginPath.MatchString(q.target))
		texts = append(texts, t.String())
	}
	return texts
}

// EmptyVariables names those of each request that have an empty value, and that Env can set.
func (r *Reader) EmptyVariables() (names [][]string) {
	for _, q := range r.requests {
		names = append(names, q.empty)
	}
	return names
}

// loginPath matches the usual endpoints, so that a login is known for one even if it fails and hands out nothing.
var loginPath = regexp.MustCompile(`(?i)^[^?]*[/_-]((log|sign)[_-]?(in|on)|auth|authenticate|sessions?|token)(\.\w+)?/?($|\?)`)

func namesFile(argument string) bool {
	info, err := os.Stat(argument)
	if err == nil && !info.IsDir() {
		return true
	}
	if strings.Contains(argument, " /") || curlCommand.MatchString(argument) {
		return false
	}
	return hasExtension(argument, ".http", ".rest") || hasExtension(argument, ".har", ".json", ".yaml", ".yml") && !isAddress(argument)
}

func hasExtension(path string, extensions ...string) bool {
	return slices.Contains(extensions, strings.ToLower(filepath.Ext(path)))
}

// isAddress tells a request such as /orders.json from a missing file, whose folder exists or whose name is that of an export.
func isAddress(argument string) bool {
	if filepath.IsAbs(argument) && (hasExtension(argument, ".har") || strings.Contains(argument, "postman_")) {
		return false
	}
	folder := filepath.Dir(argument)
	_, err := os.Stat(folder)
	head, _, hasLines := strings.Cut(argument, "\n")
	return hasLines || oneLine.MatchString(head) && (err != nil || folder == "/" || strings.Contains(head, " "))
}

// source is one argument or file while it is read.
type source struct {
	*Reader
	// path is empty unless it is a file.
	path string
	// first is the position of its first request.
	first int
	// line is the number of the line that an error or a note is about, or 0.
	line        int
	definitions map[string][]*definition
	// expanded holds the values of the definitions that the current request has used.
	expanded map[*definition]string
	// environment is nil until a variable is looked for there.
	environment map[string]string
	// added counts the bytes that variables and included files have added.
	added int
}

// readArgument reads requests that are given in place of a file. The body of a one-line request is taken as typed.
func (s *source) readArgument(typed string) error {
	text := strings.ReplaceAll(typed, "\r\n", "\n")
	if curlCommand.MatchString(text) {
		return s.readCurl(text)
	}
	head, rest, _ := strings.Cut(strings.TrimSpace(typed), "\n")
	parts := oneLine.FindStringSubmatch(strings.TrimSpace(head))
	if parts == nil && rest == "" {
		return errors.New(wantRequestLine + ", a curl command, or a .http file")
	}
	if parts == nil || version.MatchString(parts[2]) { // Headers and a body may follow, as in a file.
		return s.readFile(text)
	}
	line, err := s.expand(parts[1])
	if err != nil {
		return err
	}
	q, err := parseRequestLine(line)
	if err != nil {
		return err
	}
	q.body, err = s.expandKnown(strings.TrimSpace(parts[2] + "\n" + rest))
	if err != nil {
		return err
	}
	return s.add(q)
}

func (s *source) add(q *request) error {
	if err := q.check(); err != nil {
		return err
	}
	if s.path != "" {
		s.Secrets.Scan(q.wire())
	}
	s.requests, s.expanded = append(s.requests, q), nil
	return nil
}

func (r *Reader) markUsedBy(q *request) {
	for _, used := range q.needs() {
		r.requests[used].used = true
	}
	for _, h := range q.headers {
		for _, used := range responsesIn(h.value) {
			r.requests[used].authorizes = r.requests[used].authorizes || credentials.MatchString(h.name)
		}
	}
}

// credentials matches the names of the headers that say who the caller is.
var credentials = regexp.MustCompile(`(?i)auth|cookie|session|access|api-?key|[cx]srf|^(x-)?token$`)

func (s *source) note(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if s.line > 0 {
		text = fmt.Sprintf("line %d: %s", s.line, text)
	}
	const maxNotes = 10 // A file with one habit would otherwise fill the screen.
	if len(s.Notes) < maxNotes && !slices.Contains(s.Notes, text) {
		s.Notes = append(s.Notes, text)
	}
}

// announce adds a note about the whole file, which no others crowd out.
func (s *source) announce(format string, args ...any) {
	s.Notes = append(s.Notes, fmt.Sprintf(format, args...))
}

// grow accounts for text that is about to be added. An empty one counts too, which bounds the time.
func (s *source) grow(text string) error {
	s.added += max(1, len(text))
	if s.added > limits.MaxExpansion {
		return fmt.Errorf("variables and included files add more than the limit of %d MiB", limits.MaxExpansion>>20)
	}
	return nil
}

// beside returns the path of a file that the source names.
func (s *source) beside(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(filepath.Dir(s.path), name)
}

// include returns the bytes of a file, with no variable but [Caller].
func (s *source) include(name string) (string, error) {
	content, err := textfile.ReadVerbatim(s.beside(name))
	if err != nil {
		return "", err
	}
	return literal(content), s.grow(content)
}
