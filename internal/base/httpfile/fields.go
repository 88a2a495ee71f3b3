package httpfile

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Field is a word or a number in a request that may differ from caller to caller.
type Field struct {
	// Name is that of a JSON member, a parameter or a header, or else the path before a segment.
	Name, Value string
	// Second is the value for the second caller, or "" for the next in number.
	Second string `json:",omitempty"`
}

// plainValue needs no escaping anywhere.
const plainValue = `[\w@.:%-]{1,64}`

var (
	pathSegment  = regexp.MustCompile(`/[^/]*`)
	isPlainValue = regexp.MustCompile(`^` + plainValue + `$`).MatchString
	parameter    = regexp.MustCompile(`(?:^|[?&])([\w\[\].-]+)=([^&\s]*)`)
	jsonMember   = regexp.MustCompile(`"([\w.-]+)"\s*:\s*(?:\[\s*)?(?:"([^"]*)"|(\d+(?:\.\d+)?)\b)`)
	headerField  = regexp.MustCompile(`\n([\w-]+): *([^\r]*)`)
	// lastNumber matches the digits at the end of a value's last number. Those of an escape or a decimal fraction do not count.
	lastNumber = regexp.MustCompile(`^(\d{1,18})\.\d+$|%[[:xdigit:]]{2}|(\d{1,18})`)
	mailDomain = regexp.MustCompile(`(@|%40).*`)
)

// occurrence is a field with the offset of its value.
type occurrence struct {
	Field
	at int
}

// occurrencesIn returns those in the bytes of a request, in their order.
func occurrencesIn(wire string) (all []occurrence) {
	head, _, _ := strings.Cut(wire, "\r\n\r\n")
	line, _, _ := strings.Cut(head, " HTTP/")
	path, _, _ := strings.Cut(line, "?")
	for _, m := range pathSegment.FindAllStringIndex(path, -1) {
		all = append(all, occurrence{Field{Name: path[strings.Index(path, "/") : m[0]+1], Value: path[m[0]+1 : m[1]]}, m[0] + 1})
	}
	all = append(all, findFields(parameter, line, len(path))...)
	isStandard := func(o occurrence) bool {
		return standardHeader.MatchString(o.Name) || credentials.MatchString(o.Name)
	}
	all = append(all, slices.DeleteFunc(findFields(headerField, head, 0), isStandard)...)
	body, syntax := min(len(wire), len(head)+len("\r\n\r\n")), parameter
	if strings.Contains(wire[body:], `"`) {
		syntax = jsonMember
	}
	return slices.DeleteFunc(append(all, findFields(syntax, wire, body)...), func(o occurrence) bool { return !isPlainValue(o.Value) })
}

// findFields searches a text from an offset. The first group of the syntax is the name, and the last that matches is the value.
func findFields(syntax *regexp.Regexp, text string, from int) (all []occurrence) {
	text = text[from:]
	for _, m := range syntax.FindAllStringSubmatchIndex(text, -1) {
		start, end := lastGroup(m)
		all = append(all, occurrence{Field{Name: text[m[2]:m[3]], Value: text[start:end]}, from + start})
	}
	return all
}

// lastGroup returns the offsets of the last group that takes part in a match, or -1 for both.
func lastGroup(match []int) (start, end int) {
	for i := len(match) - 2; i > 0; i -= 2 {
		if match[i] >= 0 {
			return match[i], match[i+1]
		}
	}
	return -1, -1
}

// Fields returns those that are the same for all callers.
func (t Template) Fields() (fields []Field) {
	for _, o := range occurrencesIn(t.Wire) {
		if !slices.Contains(fields, o.Field) {
			fields = append(fields, o.Field)
		}
	}
	return fields
}

// HasCredentials reports whether it has a header that may stand for a user.
func (t Template) HasCredentials() bool {
	head, _, _ := strings.Cut(t.Wire, "\r\n\r\n")
	return slices.ContainsFunc(findFields(headerField, head, 0), func(o occurrence) bool { return credentials.MatchString(o.Name) })
}

// For returns the value for a caller. Test data is mostly numbered, so u1 is followed by u2, and ann@x.org by ann2@x.org.
func (f Field) For(caller int) string {
	if caller <= 1 {
		return f.Value
	}
	if caller == 2 && f.Second != "" {
		return f.Second
	}
	name := mailDomain.ReplaceAllString(f.Value, "")
	for _, m := range slices.Backward(lastNumber.FindAllStringSubmatchIndex(name, -1)) {
		if start, end := lastGroup(m); start >= 0 {
			n, _ := strconv.ParseInt(name[start:end], 10, 64) // Any 18 digits fit.
			return fmt.Sprintf("%s%0*d%s", name[:start], end-start, n+int64(caller)-1, f.Value[end:])
		}
	}
	return name + strconv.Itoa(caller) + f.Value[len(name):]
}

// Vary returns the bytes of a request with the field's value for a caller.
func (f Field) Vary(wire string, caller int) string {
	if f == (Field{}) {
		return wire
	}
	for _, o := range slices.Backward(occurrencesIn(wire)) {
		if o.Name == f.Name && o.Value == f.Value {
			wire = wire[:o.at] + f.For(caller) + wire[o.at+len(f.Value):]
		}
	}
	head, body, _ := strings.Cut(wire, "\r\n\r\n")
	return withLength(head, body)
}

// IsInPath reports whether it is a segment of the path, and so may be a part of the route.
func (f Field) IsInPath() bool { return strings.HasPrefix(f.Name, "/") }

// Title returns what a result calls it.
func (f Field) Title() string {
	if f.IsInPath() {
		return f.Name + "..."
	}
	return f.Name
}

// OffsetsIn returns where its value stands in a text, other than inside a word or a number.
func (f Field) OffsetsIn(text string) (offsets []int) {
	isInWord := func(i int) bool {
		return 0 <= i && i < len(text) && (unicode.IsLetter(rune(text[i])) || unicode.IsDigit(rune(text[i])))
	}
	for at := 0; f.Value != "" && at < len(text); at++ {
		if strings.HasPrefix(text[at:], f.Value) && !isInWord(at-1) && !isInWord(at+len(f.Value)) {
			offsets = append(offsets, at)
		}
	}
	return offsets
}
