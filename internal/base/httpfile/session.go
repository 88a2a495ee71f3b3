package httpfile

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"locksim/internal/base/limits"
)

// Session is what one caller knows. It has no clock and no randomness of its own.
type Session struct {
	// Caller is the value of [Caller].
	Caller int
	// Seed determines its random values.
	Seed uint64
	// Before is the session that this one continues, or nil. It has that one's responses and cookies, unless it gets its own.
	Before *Session
	// drawn holds, by its placeholder, the request that has first used each random value.
	drawn map[string]string
	// filling is the request that is being prepared.
	filling string
	// responses holds those that are used, by the position of their request.
	responses map[int]Response
	jar       jar
}

// Response is a response with its whole body.
type Response struct {
	Header http.Header
	Body   []byte
}

// MissingError says that a request cannot be sent for want of a value from an earlier response.
type MissingError struct {
	// Position is that of the earlier request, from 0.
	Position int
	// Problem completes "the response", as in "has no header Location".
	Problem string
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("the response to request %d %s", e.Position+1, e.Problem)
}

var (
	contentLength = regexp.MustCompile(`(?m)^Content-Length: \d+`)
	formHeader    = regexp.MustCompile(`(?im)^Content-Type: ` + formType)
	// absolute matches the origin of an address from a response, such as a Location.
	absolute = regexp.MustCompile(`^(\S+ )(?i:https?)://[^/ ]*`)
)

// Prepare returns the bytes of a request that is sent at a given time.
func (s *Session) Prepare(t Template, now time.Time) (wire string, err error) {
	wire, s.filling = t.Wire, t.Wire
	switch {
	case t.Variables:
		wire, err = s.fillRequest(wire, now)
	case strings.Contains(wire, Caller):
		head, body, _ := strings.Cut(strings.ReplaceAll(wire, Caller, strconv.Itoa(s.Caller)), "\r\n\r\n")
		wire = withLength(head, body)
	}
	if t.Cookies && err == nil {
		wire = s.addCookies(wire, now)
	}
	return wire, err
}

func (s *Session) addCookies(wire string, now time.Time) string {
	if s.Before != nil {
		wire = s.Before.addCookies(wire, now)
	}
	return s.jar.addTo(wire, now)
}

func (s *Session) responseTo(position int) Response {
	r, found := s.responses[position]
	if !found && s.Before != nil {
		return s.Before.responseTo(position)
	}
	return r
}

// seedOf returns the seed for a random value. One that another request of an earlier session has drawn names what that has created.
func (s *Session) seedOf(value string) uint64 {
	for earlier := s; earlier != nil; earlier = earlier.Before {
		if by, found := earlier.drawn[value]; found && (by != s.filling || earlier == s) {
			return earlier.Seed
		}
	}
	if s.drawn == nil {
		s.drawn = map[string]string{}
	}
	s.drawn[value] = s.filling
	return s.Seed
}

// Receive takes note of the response to the request at a position, and returns the names of the cookies that it sets.
func (s *Session) Receive(position int, t Template, path string, r Response, now time.Time) (cookies []string) {
	if t.Used {
		if s.responses == nil {
			s.responses = map[int]Response{}
		}
		s.responses[position] = r
	}
	if !t.Cookies {
		return nil
	}
	return s.jar.save(path, r.Header, now)
}

func withLength(head, body string) string {
	return contentLength.ReplaceAllLiteralString(head, "Content-Length: "+strconv.Itoa(len(body))) + "\r\n\r\n" + body
}

func unchanged(text string) string { return text }

func (s *Session) fillRequest(wire string, now time.Time) (_ string, err error) {
	head, body, _ := strings.Cut(wire, "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	for i, line := range lines {
		escape := strings.NewReplacer("\r", "", "\n", "").Replace // A body that is a token often ends with a line break.
		if i == 0 {
			escape = escapeURL
		}
		line, err = s.fill(line, now, escape)
		if err != nil {
			return "", err
		}
		lines[i] = encodeBasic(line)
	}
	lines[0] = absolute.ReplaceAllString(lines[0], "$1")
	escape := unchanged
	if formHeader.MatchString(head) && !json.Valid([]byte(sampled(body))) { // curl calls any data a form.
		escape = escapeComponent
	}
	body, err = s.fill(body, now, escape)
	return withLength(strings.Join(lines, "\r\n"), body), err
}

// fill replaces the placeholders of a text.
func (s *Session) fill(text string, now time.Time, escape func(string) string) (filled string, err error) {
	added := 0
	filled = placeholder.ReplaceAllStringFunc(text, func(match string) string {
		if err != nil {
			return ""
		}
		parts := placeholder.FindStringSubmatch(match)
		var value string
		value, err = s.value(parts[2], strings.Split(parts[3], ":")[1:], now)
		added += len(value)
		if added > limits.MaxExpansion {
			err = fmt.Errorf("variables add more than the limit of %d MiB", limits.MaxExpansion>>20)
		}
		switch {
		case parts[1] == "%":
			return escapeComponent(value)
		case parts[2] == "braces": // They are a part of the text.
			return value
		}
		return escape(value)
	})
	return filled, err
}

func (s *Session) value(name string, args []string, now time.Time) (_ string, err error) {
	for i, arg := range args {
		args[i], err = url.QueryUnescape(arg)
		if err != nil {
			return "", err
		}
	}
	switch name {
	case "caller":
		return strconv.Itoa(s.Caller), nil
	case "each":
		if len(args) == 0 {
			break
		}
		if s.Caller < 1 || s.Caller >= len(args) {
			return "", fmt.Errorf("caller %d needs %s in --env or --env-file", s.Caller, nameFor(args[0], s.Caller))
		}
		return args[s.Caller], nil
	case "braces":
		return "{{", nil
	case "time":
		return timeValue(now.UTC(), args)
	case "uuid", "integer", "text":
		return randomValue(s.seedOf(newPlaceholder(name, args...)), name, args)
	case "response":
		if len(args) < 2 {
			break
		}
		position, err := strconv.Atoi(args[0])
		if err != nil {
			return "", err
		}
		value, err := s.responseTo(position).value(args[1], args[2:])
		if err != nil {
			return "", &MissingError{position, err.Error()}
		}
		return value, nil
	}
	return "", fmt.Errorf("the placeholder $%s is unknown", name)
}

// Serves reports whether the response to the request at a position has any of the values that a later one takes from it.
func (r Response) Serves(position int, later Template) bool {
	s := Session{responses: map[int]Response{position: r}}
	return slices.ContainsFunc(placeholder.FindAllString(later.Wire, -1), func(value string) bool {
		if !slices.Contains(responsesIn(value), position) {
			return false
		}
		_, err := s.fill(value, time.Time{}, unchanged)
		return err == nil
	})
}

// value returns a header, the body, or the part of it at a path. An error completes "the response".
func (r Response) value(part string, path []string) (string, error) {
	if r.Header == nil {
		return "", errors.New("never came")
	}
	if part == "header" {
		name := strings.Join(path, "")
		if len(r.Header.Values(name)) == 0 {
			return "", errors.New("has no header " + name)
		}
		return r.Header.Get(name), nil
	}
	body, err := r.decoded()
	switch {
	case err != nil || len(path) == 0:
		return string(body), err
	case part == inHeader || part == decodedInHeader || part == firstOf:
		return r.derived(part, path)
	case part == "xpath":
		return searchXPath(body, path[0])
	case part == "match" && len(path) == 2:
		return searchPattern(body, path[0], path[1])
	}
	value := gjson.ParseBytes(body)
	for _, step := range path {
		value = value.Get(gjson.Escape(step))
	}
	if !gjson.ValidBytes(body) || value.Type == gjson.Null {
		return "", errors.New("has no JSON value $." + strings.Join(path, "."))
	}
	if value.Type == gjson.String {
		return value.Str, nil
	}
	return value.Raw, nil
}

// decoded undoes the compression that a browser's Accept-Encoding has asked for.
func (r Response) decoded() (body []byte, err error) {
	var reader io.Reader
	switch encoding := strings.ToLower(r.Header.Get("Content-Encoding")); encoding {
	case "", "identity":
		return r.Body, nil
	case "gzip":
		reader, err = gzip.NewReader(bytes.NewReader(r.Body))
	case "deflate":
		reader, err = zlib.NewReader(bytes.NewReader(r.Body))
	default:
		return nil, fmt.Errorf("is compressed with %s: remove the Accept-Encoding header from that request", encoding)
	}
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(reader, limits.MaxExpansion+1))
	}
	if err != nil {
		return nil, fmt.Errorf("cannot be decompressed: %w", err)
	}
	return body, nil
}
