package httpfile

import (
	"bufio"
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Caller is the variable that stands for the number of a request's sender.
const Caller = "{{$caller}}"

// Template is a request before a caller has filled it in. Saved runs hold its text, which is the request as it goes over
// the wire, after a line such as "# variables cookies" if any of the switches is on. Without that line only [Caller] is
// replaced, so that the runs of releases without the switches replay as they did.
type Template struct {
	Wire string
	// Variables means that Wire has placeholders.
	Variables bool
	// Cookies means that the request gets its caller's cookies, and that those of the response are saved.
	Cookies bool
	// Used means that a later request takes a value from the response.
	Used bool
	// Login means that the request is there to let later ones in.
	Login bool
}

func (t *Template) switches() map[string]*bool {
	return map[string]*bool{"variables": &t.Variables, "cookies": &t.Cookies, "used": &t.Used, "login": &t.Login}
}

// ParseTemplate is the inverse of [Template.String]. A line with an unknown switch stays in Wire, which makes that malformed.
func ParseTemplate(text string) Template {
	line, wire, _ := strings.Cut(text, "\r\n")
	names, found := strings.CutPrefix(line, "# ")
	if !found {
		return Template{Wire: text}
	}
	t := Template{Wire: wire}
	for name := range strings.FieldsSeq(names) {
		on, known := t.switches()[name]
		if !known {
			return Template{Wire: text}
		}
		*on = true
	}
	return t
}

func (t Template) String() string {
	var names []string
	for name, on := range t.switches() {
		if *on {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return t.Wire
	}
	slices.Sort(names)
	return "# " + strings.Join(names, " ") + "\r\n" + t.Wire
}

// Title returns the method and the target, with ... for what differs between callers.
func (t Template) Title() string {
	line, _, _ := strings.Cut(t.Wire, " HTTP/")
	return placeholder.ReplaceAllLiteralString(line, "...")
}

// Constant returns the text that is the same for all callers.
func (t Template) Constant() string { return placeholder.ReplaceAllLiteralString(t.Wire, "{{}}") }

// Needs returns the positions of the requests whose responses it uses.
func (t Template) Needs() []int { return responsesIn(t.Wire) }

// NamesCaller reports whether callers differ in more than their random values.
func (t Template) NamesCaller() bool {
	isOwn := func(parts []string) bool { return parts[2] == "caller" || parts[2] == "each" }
	return slices.ContainsFunc(placeholder.FindAllStringSubmatch(t.Wire, -1), isOwn)
}

// HasRandomValues reports whether each caller may draw some of its own.
func (t Template) HasRandomValues() bool {
	isRandom := func(parts []string) bool { return parts[2] == "uuid" || parts[2] == "integer" || parts[2] == "text" }
	return slices.ContainsFunc(placeholder.FindAllStringSubmatch(t.Wire, -1), isRandom)
}

// IsSafe reports whether its method asks for no change (RFC 9110, 9.2.1).
func (t Template) IsSafe() bool { return IsSafe(t.Wire) }

// IsSafe is [Template.IsSafe] for a text that begins with a method.
func IsSafe(request string) bool {
	method, _, _ := strings.Cut(request, " ")
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// Renumbered returns the template for a list in which the requests that it needs have moved.
func (t Template) Renumbered(moved func(position int) int) Template {
	var changes []string
	for _, position := range t.Needs() {
		changes = append(changes, fmt.Sprintf("$response:%d:", position), fmt.Sprintf("$response:%d:", moved(position)))
	}
	t.Wire = placeholder.ReplaceAllStringFunc(t.Wire, strings.NewReplacer(changes...).Replace)
	return t
}

var hostHeader = regexp.MustCompile(`(?im)^Host:[^{\r]*\r\n`)

// Root returns a request for the root of its host.
func (t Template) Root() Template {
	return Template{Wire: "GET / HTTP/1.1\r\n" + cmp.Or(hostHeader.FindString(t.Wire), "Host: localhost\r\n") + "\r\n"}
}

// ParseWire parses the bytes that a caller sends.
func ParseWire(wire string) (*http.Request, error) {
	return http.ReadRequest(bufio.NewReader(strings.NewReader(wire)))
}

// placeholder matches a value that is known only when the request is sent: {{$name:argument:argument}}. The arguments are
// percent-encoded, so that one can stand in a URL, a form or a JSON string. With {{%$name}} the value is percent-encoded too.
var placeholder = regexp.MustCompile(`\{\{(%?)\$(\w+)((?::[\w.~%+-]*)*)\}\}`)

func newPlaceholder(name string, args ...string) string {
	for _, arg := range args {
		name += ":" + url.QueryEscape(arg)
	}
	return "{{$" + name + "}}"
}

// literal protects a text in which only [Caller] is a variable.
func literal(text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(match string) string {
		if match == Caller {
			return match
		}
		return newPlaceholder("braces") + match[len("{{"):]
	})
}

// sampled puts a number in the place of each placeholder, which is valid wherever one can stand.
func sampled(text string) string { return placeholder.ReplaceAllLiteralString(text, "1") }

// outsidePlaceholders changes the rest of a text.
func outsidePlaceholders(text string, change func(string) string) string {
	var changed strings.Builder
	from := 0
	for _, at := range placeholder.FindAllStringIndex(text, -1) {
		changed.WriteString(change(text[from:at[0]]) + text[at[0]:at[1]])
		from = at[1]
	}
	return changed.String() + change(text[from:])
}

// percentEncoded encodes a text as one value of a query or a form, including what its placeholders will stand for.
func percentEncoded(text string, escape func(string) string) string {
	return placeholder.ReplaceAllString(outsidePlaceholders(text, escape), "{{%$$$2$3}}")
}

func escapeComponent(text string) string {
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}

// responsesIn returns the positions of the requests whose responses a text uses.
func responsesIn(text string) (positions []int) {
	for _, parts := range placeholder.FindAllStringSubmatch(text, -1) {
		first, _, _ := strings.Cut(strings.TrimPrefix(parts[3], ":"), ":")
		if position, err := strconv.Atoi(first); err == nil && parts[2] == "response" {
			positions = append(positions, position)
		}
	}
	return positions
}
