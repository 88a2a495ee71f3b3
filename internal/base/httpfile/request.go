package httpfile

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const (
	wantRequestLine = "want a method and a path, such as POST /orders/7/pay"
	formType        = "application/x-www-form-urlencoded"
	// addressStart matches enough to tell an address from a method. A host needs a port or a dot, so that "POST orders" is refused.
	addressStart = `(?:/|(?i:https?)://|[\w.-]*:\d+|localhost\b|[\w-]+(?:\.[\w-]+)+/|\{\{)`
)

var (
	requestLine = regexp.MustCompile(`^(?:([A-Za-z]+)\s+)?(` + addressStart + `\S*)\s*(.*)$`)
	// oneLine is requestLine before the variables are expanded, which may have spaces.
	oneLine     = regexp.MustCompile(`^((?:[A-Za-z]+\s+)?(?:\{\{.*?\}\}|` + addressStart + `)(?:\{\{.*?\}\}|\S)*)\s*(.*)$`)
	version     = regexp.MustCompile(`^(HTTP/[\d.]+( \(Prior Knowledge\))?)?$`)
	headerLine  = regexp.MustCompile("^([\\w!#$%&'*+.^`|~-]+)[ \\t]*:\\s*([^\\x00-\\x08\\x0a-\\x1f\\x7f]*)$")
	scheme      = regexp.MustCompile(`^(?i:https?)://`)
	endOfOrigin = regexp.MustCompile(`[/?]|\{\{\$response|$`)
	// signedByEditor matches the credentials from which an editor would compute a header.
	signedByEditor = regexp.MustCompile(`(?i)^(Digest|AWS|COGNITO|NTLM|Negotiate) +[^\s=]+ +\S`)
)

// request is a request while it is read. Its texts may have placeholders.
type request struct {
	method, host, target string
	// user is name:password from the address.
	user    string
	headers []header
	// omitted names the headers that must not be added.
	omitted   []string
	body      string
	noCookies bool
	// used means that a later request takes a value from the response, and authorizes that it is a credential.
	used, authorizes bool
	// problem says why it cannot be sent, or is nil.
	problem error
	// empty names the variables in it whose value is empty.
	empty []string
	// base is the undefined {{variable}} that stands for its host, or "".
	base string
	// isPage means that a browser has recorded it as the load of a page.
	isPage bool
}

type header struct{ name, value string }

func parseRequestLine(line string) (*request, error) {
	method, _, _ := strings.Cut(line, " ")
	if method == "GRPC" || method == "WEBSOCKET" {
		return nil, fmt.Errorf("%s requests cannot be sent: want plain HTTP", method)
	}
	parts := requestLine.FindStringSubmatch(strings.TrimSpace(line))
	if parts == nil {
		return nil, errors.New(wantRequestLine + ", or a curl command")
	}
	if !version.MatchString(parts[3]) {
		return nil, fmt.Errorf("%.40q follows the path: want a body after an empty line, and %%20 for a space", parts[3])
	}
	q := &request{method: strings.ToUpper(cmp.Or(parts[1], "GET"))}
	return q, q.setAddress(parts[2])
}

func (q *request) setAddress(address string) error {
	address, _, _ = strings.Cut(scheme.ReplaceAllString(address, ""), "#")
	end := endOfOrigin.FindStringIndex(address)[0]
	origin, target := address[:end], address[end:]
	if target == "" || target[0] == '?' {
		target = "/" + target
	}
	path, _, _ := strings.Cut(target, "?")
	parsed, err := url.Parse(sampled("http://" + origin + "/" + path))
	if err != nil {
		return fmt.Errorf("%w: %s", errors.Unwrap(err), wantRequestLine)
	}
	if parsed.User != nil {
		at := strings.LastIndex(origin, "@")
		name, password, _ := strings.Cut(origin[:at], ":")
		q.user, origin = outsidePlaceholders(name+":"+password, unescapeValid), origin[at+1:]
	}
	if origin == "" || origin[0] == ':' {
		origin = "localhost" + origin
	}
	q.host, q.target = origin, outsidePlaceholders(target, escapeURL)
	return nil
}

// unescapeValid decodes percent escapes that [url.Parse] has accepted.
func unescapeValid(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// escapeURL encodes the bytes that a URL cannot have, as the editors do. Escapes that are there already stay.
func escapeURL(text string) string {
	var escaped strings.Builder
	for _, c := range []byte(text) {
		if c <= ' ' || c >= 0x7f || strings.IndexByte("\"<>`{}", c) >= 0 {
			fmt.Fprintf(&escaped, "%%%02X", c)
		} else {
			escaped.WriteByte(c)
		}
	}
	return escaped.String()
}

func (q *request) header(name string) (value string, found bool) {
	for _, h := range q.headers {
		if strings.EqualFold(h.name, name) {
			return h.value, true
		}
	}
	return "", false
}

func (q *request) removeHeader(name string) {
	q.headers = slices.DeleteFunc(q.headers, func(h header) bool { return strings.EqualFold(h.name, name) })
}

func (q *request) fallBack(name, value string) {
	if _, found := q.header(name); !found && !slices.Contains(q.omitted, strings.ToLower(name)) {
		q.headers = append(q.headers, header{name, value})
	}
}

func (q *request) hasType(prefix string) bool {
	value, _ := q.header("Content-Type")
	return strings.HasPrefix(strings.ToLower(value), prefix)
}

// wire adds the headers that a client would. The length of the body is always the true one.
func (q request) wire() string {
	q.headers = slices.Clone(q.headers)
	q.removeHeader("Content-Length")
	q.removeHeader("Transfer-Encoding")
	if q.user != "" {
		q.fallBack("Authorization", "Basic "+q.user)
	}
	q.fallBack("Host", q.host)
	if json.Valid([]byte(sampled(q.body))) {
		q.fallBack("Content-Type", "application/json")
	} else if q.body != "" {
		q.fallBack("Content-Type", formType)
	}
	if q.body != "" || q.method != "GET" && q.method != "HEAD" {
		q.headers = append(q.headers, header{"Content-Length", fmt.Sprint(len(q.body))})
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s %s HTTP/1.1\r\n", q.method, q.target)
	for _, h := range q.headers {
		line := h.name + ": " + h.value
		if !placeholder.MatchString(line) { // Otherwise the session encodes it.
			line = encodeBasic(line)
		}
		text.WriteString(line + "\r\n")
	}
	return text.String() + "\r\n" + q.body
}

var plainCredentials = regexp.MustCompile(`(?i)^(Authorization: Basic) +([^\s:]*)(?::| +)(.*)$`)

// encodeBasic encodes a header line with "Basic user password" or "Basic user:password". Base64 has neither separator.
func encodeBasic(line string) string {
	parts := plainCredentials.FindStringSubmatch(line)
	if parts == nil {
		return line
	}
	return parts[1] + " " + base64.StdEncoding.EncodeToString([]byte(parts[2]+":"+parts[3]))
}

// checkExported is check for a format whose texts can have line breaks anywhere.
func (q *request) checkExported() error {
	if !word.MatchString(q.method) {
		return fmt.Errorf("its method is %.20q: want one such as POST", q.method)
	}
	for _, h := range append([]header{{"Authorization", q.user}}, q.headers...) {
		if !headerLine.MatchString(h.name+":"+h.value) || strings.ContainsAny(h.name, ": \t") || strings.ContainsAny(h.value, "\r\n") {
			return fmt.Errorf("its header %.40q is malformed: want one word as the name, and one line as the value", h.name)
		}
	}
	return q.check()
}

// check refuses what no server would take for the request that was meant.
func (q *request) check() error {
	value, _ := q.header("Authorization")
	if parts := signedByEditor.FindStringSubmatch(value); parts != nil {
		return fmt.Errorf("%s authentication is not computed: want Basic, a token or a cookie", parts[1])
	}
	head, _, _ := strings.Cut(q.wire(), "\r\n\r\n")
	method, rest, _ := strings.Cut(sampled(head), " ")
	_, err := ParseWire(method + " /" + rest + "\r\n\r\n") // The target may begin with a placeholder.
	return err
}
