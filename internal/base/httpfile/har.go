package httpfile

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

var (
	// transportHeader matches those that belong to the recorded connection.
	transportHeader = regexp.MustCompile(`(?i)^(:.*|accept-encoding|connection|proxy-.*|keep-alive|te|expect|upgrade|http2-settings)$`)
	cacheHeader     = regexp.MustCompile(`(?i)^if-(none-match|modified-since|range)$`)
	assetType       = regexp.MustCompile(`^(image|font|audio|video)\b|^(script|stylesheet|media|manifest)$|css|javascript|font|wasm`)
	assetPath       = regexp.MustCompile(`(?i)\.([mc]?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|[ot]tf|eot|wasm|webmanifest)$`)
	emptyUpload     = regexp.MustCompile(`filename="[^"]+"\r\n(.+\r\n)*\r\n\r\n--`)
	errNoBody       = errors.New("the recording lacks its body, or a file in it")
)

func (s *source) readHAR(log gjson.Result) error {
	entries := log.Get("entries").Array()
	if len(entries) > maxRequests {
		return errTooMany
	}
	if !slices.ContainsFunc(entries, func(e gjson.Result) bool { return e.Get("startedDateTime").Time().IsZero() }) {
		slices.SortStableFunc(entries, func(a, b gjson.Result) int { // The format leaves the sorting to the reader.
			return a.Get("startedDateTime").Time().Compare(b.Get("startedDateTime").Time())
		})
	}
	var page string
	for _, entry := range entries {
		q := recordedRequest(entry)
		if q.isPage {
			page = cmp.Or(page, q.host)
		} else if q.problem == nil {
			origin, _ := q.header("Origin")
			referer, _ := q.header("Referer")
			page = cmp.Or(page, origin, referer)
		}
		s.requests = append(s.requests, q)
	}
	s.keepRecordedService(page)
	c := correlator{sources: map[string]string{}, secrets: s.Secrets}
	logsIn, hasCredentials := false, false
	for i, q := range s.requests[s.first:] {
		if q.problem != nil {
			continue
		}
		s.Secrets.Scan(q.wire())
		logsIn, hasCredentials = logsIn || loginPath.MatchString(q.target), hasCredentials || q.identity() != ""
		resource := resourceOf(q.route())
		c.link(q, resource)
		c.learn(s.first+i, resource, entries[i].Get("response"))
		if !q.onlyReads() && lacksContent(entries[i].Get("response.content")) {
			s.note("the response to %s is not recorded whole, so later requests keep its old IDs and tokens", s.title(q))
		}
	}
	if logsIn && !hasCredentials {
		s.note("there is a login, but no cookie or Authorization header; if the service needs that header, export the HAR with sensitive data")
	}
	if s.Collecting {
		s.dropRepeats()
	}
	return s.settle()
}

// identity returns the headers that say who sends a request.
func (q *request) identity() (values string) {
	for _, h := range q.headers {
		if credentials.MatchString(h.name) {
			values += h.value + "\n"
		}
	}
	return values
}

// browserHeader matches those that differ between two sendings of one operation.
var browserHeader = regexp.MustCompile(`(?i)^(referer|sec-.*|priority|cache-control|pragma|traceparent|sentry-trace|baggage)$`)

// dropRepeats keeps a repeated request only if its own response is used.
func (s *source) dropRepeats() {
	used, seen := map[int]bool{}, map[string]bool{}
	for _, q := range s.requests[s.first:] {
		for _, position := range q.needs() {
			used[position] = true
		}
	}
	for i, q := range s.requests[s.first:] {
		if q.problem != nil {
			continue
		}
		bare := *q
		bare.headers = slices.DeleteFunc(slices.Clone(q.headers), func(h header) bool { return browserHeader.MatchString(h.name) })
		text := bare.wire()
		if seen[text] && !used[s.first+i] {
			q.problem = errRepeat
		}
		seen[text] = true
	}
}

func recordedRequest(entry gjson.Result) *request {
	recorded := entry.Get("request")
	method, address := strings.ToUpper(recorded.Get("method").Str), recorded.Get("url").Str
	protocol, _, hasProtocol := strings.Cut(address, ":")
	switch {
	case method == "" || !hasProtocol:
		return unsendable(method, address, errors.New("the entry is malformed: want request.method and an absolute request.url"))
	case !scheme.MatchString(address) || method == "CONNECT":
		return unsendable(method, protocol+":...", foreign("it is not an HTTP request"))
	}
	q := &request{method: method}
	if err := q.setAddress(literal(address)); err != nil {
		return unsendable(method, address, err)
	}
	var cookies []string // HTTP/2 may have a header for each.
	for _, h := range recorded.Get("headers").Array() {
		switch name, value := h.Get("name").Str, literal(h.Get("value").String()); {
		case strings.EqualFold(name, "Cookie"):
			cookies = append(cookies, value)
		case !transportHeader.MatchString(name) && !(q.onlyReads() && cacheHeader.MatchString(name)):
			q.headers = append(q.headers, header{name, value})
		}
	}
	if len(cookies) == 0 {
		for _, c := range recorded.Get("cookies").Array() {
			cookies = append(cookies, literal(c.Get("name").Str+"="+c.Get("value").String()))
		}
	}
	if len(cookies) > 0 {
		q.fallBack("Cookie", strings.Join(cookies, "; "))
	}
	kind, content := entry.Get("_resourceType").Str, entry.Get("response.content.mimeType").Str
	_, isPreflight := q.header("Access-Control-Request-Method")
	_, isSocket := q.header("Sec-WebSocket-Key")
	switch {
	case isPreflight || kind == "preflight":
		q.problem = foreign("it is a CORS preflight")
	case isSocket || q.onlyReads() && strings.HasPrefix(content, "text/event-stream"):
		q.problem = foreign("it opens a WebSocket or an event stream")
	case q.onlyReads() && (assetType.MatchString(kind) || assetType.MatchString(content) || assetPath.MatchString(q.route())):
		q.problem = foreign("it is a static asset")
	default:
		q.isPage = q.onlyReads() && strings.Contains(content, "html") && kind != "xhr" && kind != "fetch"
		q.problem = cmp.Or(q.setRecordedBody(recorded), q.checkExported())
	}
	return q
}

// contentOf returns the bytes of a recorded body.
func contentOf(content gjson.Result) (string, error) {
	text := content.Get("text").Str
	if content.Get("encoding").Str != "base64" {
		return text, nil
	}
	decoded, err := base64.StdEncoding.DecodeString(text)
	return string(decoded), err
}

// lacksContent reports whether a response had JSON that the recording has left out or cut off.
func lacksContent(content gjson.Result) bool {
	body, err := contentOf(content)
	hadJSON := strings.Contains(content.Get("mimeType").Str, "json") && (body != "" || content.Get("size").Int() != 0)
	return err != nil || hadJSON && !json.Valid([]byte(body))
}

func (q *request) setRecordedBody(recorded gjson.Result) error {
	data := recorded.Get("postData")
	body, err := contentOf(data)
	if err != nil {
		return fmt.Errorf("its body is malformed: %w", err)
	}
	params := data.Get("params").Array()
	if kind := data.Get("mimeType").Str; kind != "" && (body != "" || len(params) > 0) {
		q.fallBack("Content-Type", literal(kind))
	}
	q.body = literal(body)
	if body == "" && len(params) > 0 {
		var fields []field
		for _, p := range params {
			fields = append(fields, field{p.Get("name").Str, literal(p.Get("value").String()), p.Get("fileName").Str, p.Get("contentType").Str})
		}
		if q.hasType("multipart/") {
			q.setMultipart(fields)
		} else { // Some tools decode the parameters, and others do not.
			q.setForm(fields, func(text string) string { return escapeComponent(unescapeValid(text)) })
		}
	}
	length, _ := q.header("Content-Length")
	wasSent := cmp.Or(length, "0") != "0" || !q.onlyReads() && length == "" && recorded.Get("bodySize").Int() > 0
	if q.body == "" && wasSent || q.hasType("multipart/") && emptyUpload.MatchString(q.body) {
		return errNoBody
	}
	q.omitted = []string{"content-type"}
	return nil
}
