// Package httpfile reads HTTP requests as people write them: on one line, or in the .http files of
// editors. It returns each as the bytes that a client would send.
package httpfile

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/limits"
	"locksim/internal/base/textfile"
)

const wantRequestLine = "want a method and a path, such as POST /orders/7/pay"

var (
	requestLine = regexp.MustCompile(`^(?:([A-Za-z]+)\s+)?((?:/|https?://|[\w.-]*:\d+)\S*)\s*(.*)$`)
	version     = regexp.MustCompile(`^(HTTP/[\d.]+)?$`)
	headerLine  = regexp.MustCompile("^([\\w!#$%&'*+.^`|~-]+):\\s*([^\\x00-\\x08\\x0a-\\x1f\\x7f]*)$")
	definition  = regexp.MustCompile(`^@([\w.-]+)\s*=\s*(.*)$`)
	reference   = regexp.MustCompile(`{{\s*(.*?)\s*}}`)
)

// Read returns the requests that an argument stands for: a file's if it names one, else its own.
func Read(argument string) ([]string, error) {
	requests, err := read(argument)
	if err != nil {
		return nil, err
	}
	for i, text := range requests {
		if _, err := http.ReadRequest(bufio.NewReader(strings.NewReader(From(text, 1)))); err != nil {
			return nil, fmt.Errorf("request %d: %w", i+1, err)
		}
	}
	return requests, nil
}

func read(argument string) ([]string, error) {
	extension := strings.ToLower(filepath.Ext(argument))
	namesFile := (extension == ".http" || extension == ".rest") && !strings.Contains(argument, " /")
	if info, err := os.Stat(argument); namesFile || err == nil && !info.IsDir() {
		return readFile(argument)
	}
	head, rest, _ := strings.Cut(strings.TrimSpace(argument), "\n")
	r, tail, err := parseRequestLine(head)
	if err != nil {
		return nil, fmt.Errorf("%w, or a .http file", err)
	}
	if version.MatchString(tail) { // Headers and a body may follow, as in a file.
		return (&file{variables: map[string]string{}}).parse(argument)
	}
	r.body = strings.TrimSpace(tail + "\n" + rest)
	return []string{r.String()}, nil
}

type request struct {
	method string
	target *url.URL
	// headers holds names and values.
	headers [][2]string
	body    string
}

// parseRequestLine also returns what follows the target.
func parseRequestLine(line string) (r *request, tail string, err error) {
	parts := requestLine.FindStringSubmatch(strings.TrimSpace(line))
	if parts == nil {
		return nil, "", errors.New(wantRequestLine)
	}
	address := parts[2]
	switch {
	case address[0] == '/' || address[0] == ':':
		address = "http://localhost" + address
	case !strings.HasPrefix(address, "http://") && !strings.HasPrefix(address, "https://"):
		address = "http://" + address
	}
	target, err := url.Parse(address)
	if err != nil {
		return nil, "", fmt.Errorf("%w: %s", errors.Unwrap(err), wantRequestLine)
	}
	return &request{method: strings.ToUpper(cmp.Or(parts[1], "GET")), target: target}, parts[3], nil
}

// String adds the headers that a client would. The length of the body is always the true one.
func (r *request) String() string {
	headers := slices.DeleteFunc(slices.Clone(r.headers), func(h [2]string) bool {
		return strings.EqualFold(h[0], "Content-Length") || strings.EqualFold(h[0], "Transfer-Encoding")
	})
	fallBack := func(name, value string) {
		if !slices.ContainsFunc(headers, func(h [2]string) bool { return strings.EqualFold(h[0], name) }) {
			headers = append(headers, [2]string{name, value})
		}
	}
	fallBack("Host", cmp.Or(r.target.Host, "localhost"))
	if json.Valid([]byte(numbered(r.body, 1))) {
		fallBack("Content-Type", "application/json")
	} else if r.body != "" {
		fallBack("Content-Type", "application/x-www-form-urlencoded")
	}
	if r.body != "" || r.method != "GET" && r.method != "HEAD" {
		fallBack("Content-Length", fmt.Sprint(len(r.body)))
	}
	var text strings.Builder
	target := strings.ReplaceAll(r.target.RequestURI(), (&url.URL{Path: Caller}).EscapedPath(), Caller)
	fmt.Fprintf(&text, "%s %s HTTP/1.1\r\n", r.method, target)
	for _, h := range headers {
		fmt.Fprintf(&text, "%s: %s\r\n", h[0], h[1])
	}
	return text.String() + "\r\n" + r.body
}

func (r *request) isMultipart() bool {
	return slices.ContainsFunc(r.headers, func(h [2]string) bool {
		return strings.EqualFold(h[0], "Content-Type") && strings.HasPrefix(strings.ToLower(h[1]), "multipart/")
	})
}

// file is a .http file while it is read.
type file struct {
	// folder is where the bodies that it names are.
	folder    string
	variables map[string]string
	requests  []string
	// current is nil between requests.
	current *request
	// body is nil until the headers of the current request have ended.
	body []string
	// added counts the bytes that variables and included files have added.
	added int
}

// grow accounts for text that is about to be added.
func (f *file) grow(text string) error {
	if f.added += len(text); f.added > limits.MaxExpansion {
		return fmt.Errorf("variables and included files add more than the limit of %d MiB", limits.MaxExpansion>>20)
	}
	return nil
}

func readFile(path string) ([]string, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return (&file{folder: filepath.Dir(path), variables: map[string]string{}}).parse(text)
}

func (f *file) parse(text string) ([]string, error) {
	for i, line := range strings.Split(text, "\n") {
		if err := f.take(line); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	if f.endRequest(); len(f.requests) == 0 {
		return nil, errors.New("there is no request: " + wantRequestLine)
	}
	return f.requests, nil
}

func (f *file) take(line string) (err error) {
	trimmed := strings.TrimSpace(line)
	switch isComment := strings.HasPrefix(trimmed, "#") || strings.HasPrefix(trimmed, "//"); {
	case strings.HasPrefix(trimmed, "###"):
		f.endRequest()
		return nil
	case isComment && len(f.body) == 0, trimmed == "" && f.current == nil:
		return nil
	case strings.HasPrefix(line, "> ") || strings.HasPrefix(line, "< {%"):
		return errors.New("scripts are not run: want only a request line, headers and a body")
	}
	if line, err = f.expand(line); err != nil {
		return err
	}
	if f.body != nil {
		return f.takeBody(line)
	}
	return f.takeHead(strings.TrimSpace(line))
}

func (f *file) takeHead(line string) (err error) {
	defined, header := definition.FindStringSubmatch(line), headerLine.FindStringSubmatch(line)
	switch {
	case f.current == nil && defined != nil:
		f.variables[defined[1]] = defined[2]
	case f.current == nil:
		var tail string
		if f.current, tail, err = parseRequestLine(line); err == nil && !version.MatchString(tail) {
			err = fmt.Errorf("%.40q follows the path: want a body after an empty line, and %%20 for a space", tail)
		}
	case line == "":
		f.body = []string{}
	case line[0] == '?' || line[0] == '&':
		query, _, _ := strings.Cut(line[1:], " HTTP/")
		f.current.target.RawQuery = strings.TrimPrefix(f.current.target.RawQuery+"&"+strings.ReplaceAll(query, " ", "%20"), "&")
	case header != nil:
		f.current.headers = append(f.current.headers, [2]string{header[1], header[2]})
	default:
		err = fmt.Errorf("%.40q: want a header such as Accept: */*, or an empty line before the body", line)
	}
	return err
}

func (f *file) takeBody(line string) error {
	if name, includes := strings.CutPrefix(line, "< "); includes {
		if name = strings.TrimSpace(name); !filepath.IsAbs(name) {
			name = filepath.Join(f.folder, name)
		}
		content, err := textfile.ReadVerbatim(name)
		if err := cmp.Or(err, f.grow(content)); err != nil {
			return err
		}
		line = content
	}
	if len(f.body) > 0 || strings.TrimSpace(line) != "" {
		f.body = append(f.body, line)
	}
	return nil
}

func (f *file) expand(line string) (expanded string, err error) {
	expanded = reference.ReplaceAllStringFunc(line, func(match string) string {
		name := reference.FindStringSubmatch(match)[1]
		if "{{"+name+"}}" == Caller {
			return Caller
		}
		value, defined := f.variables[name]
		if !defined {
			err = fmt.Errorf("%.60s is not defined: want a line such as @name = value above it, or %s", match, Caller)
		}
		if err = cmp.Or(err, f.grow(value)); err != nil {
			return ""
		}
		return value
	})
	return expanded, err
}

func (f *file) endRequest() {
	if f.current == nil {
		return
	}
	for len(f.body) > 0 && strings.TrimSpace(f.body[len(f.body)-1]) == "" {
		f.body = f.body[:len(f.body)-1]
	}
	if f.current.body = strings.Join(f.body, "\n"); f.current.isMultipart() {
		f.current.body = strings.Join(f.body, "\r\n")
	}
	f.requests, f.current, f.body = append(f.requests, f.current.String()), nil, nil
}
