package httpfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
	"golang.org/x/net/html"

	"locksim/internal/base/secret"
)

// correlator finds the values that a recorded response handed out and a later request used, since the service will hand out
// others in a test. Whoever mentions a value first is its source, so one that a response only echoes stays as recorded.
type correlator struct {
	// sources holds a placeholder for the key of each value so far, or "" if the value stays as recorded.
	sources map[string]string
	secrets *secret.Set
}

var (
	// generated matches a text that is long enough not to recur by chance, and ordinary one that does so all the same.
	generated = regexp.MustCompile(`^(Bearer )?[\w.~+/=:|%$*-]{8,}$|^(W/)?"[^"]+"$`)
	ordinary  = regexp.MustCompile(`^(\d{4}-\d\d-\d\d([T ].*)?|[\d.]{0,9}|https?:.*|[A-Z]?[a-z_./-]*|[A-Z_-]*|\D{0,19})$`)
	idName    = regexp.MustCompile(`^(?:(.*?)[_.-])?(?i:id|pk|uuid|slug|number|ref)s?$|^(.*)(?:Id|ID|Uuid|Slug|Number|Ref)s?$`)
	plural    = regexp.MustCompile(`(ies|y|e?s|e)+$|[_-]`)
	word      = regexp.MustCompile(`^[A-Za-z_-]+$`)
	// envelope matches the names in a path or a response that do not say what kind of thing follows.
	envelope = regexp.MustCompile(`^(data|results?|payload|response|body|content|attributes|input|variables|create|new|add|\d*)$`)
	// standardHeader matches those whose values neither side takes from the other.
	standardHeader = regexp.MustCompile(`(?i)^(host|origin|referer|user-agent|accept.*|content-.*|sec-.*|cache-control|server|date|vary)$`)
	multipartField = regexp.MustCompile(`(; name="([^"]*)"\r\n\r\n)([^\r]*)`)
	quotedWord     = regexp.MustCompile(`"[\w-]+\\"`)
)

// keyOf returns what two mentions of a value have in common, or "" if it is no ID or token. A short ID counts only together
// with the kind of thing that it identifies, which is in its name, as in orderId, or else is its owner, as in /orders/7.
func keyOf(owner, name, value string) string {
	if generated.MatchString(value) && !ordinary.MatchString(value) {
		return value
	}
	if value == "" {
		return ""
	}
	if secret.IsName(name) {
		return "secret " + value
	}
	if parts := idName.FindStringSubmatch(name); parts != nil {
		return plural.ReplaceAllString(strings.ToLower(cmp.Or(parts[1], parts[2], owner)), "") + " " + value
	}
	return ""
}

// resourceOf returns the last noun of a path.
func resourceOf(path string) string {
	for _, segment := range slices.Backward(strings.Split(path, "/")) {
		if word.MatchString(segment) && !envelope.MatchString(segment) {
			return segment
		}
	}
	return ""
}

// mention returns the source of a value, which is the given one if the value is new.
func (c *correlator) mention(key, source string) string {
	if _, known := c.sources[key]; !known && key != "" {
		c.sources[key] = source
	}
	return c.sources[key]
}

// use returns the placeholder for a value in a request, or "". A field such as "order": 7 is named after the kind of thing.
func (c *correlator) use(owner, name, value string) string {
	return c.mention(cmp.Or(keyOf(owner, name, value), keyOf(name, "id", value)), "")
}

// link puts placeholders into a request.
func (c *correlator) link(q *request, resource string) {
	path, query, hasQuery := strings.Cut(q.target, "?")
	recorded, segments := strings.Split(path, "/"), strings.Split(path, "/")
	for i := 1; i < len(segments); i++ {
		id, extension := recorded[i], ""
		if bare, found := strings.CutSuffix(id, ".json"); found {
			id, extension = bare, ".json"
		}
		segments[i] = cmp.Or(percentEncoded(c.use(recorded[i-1], "id", unescapeValid(id)), unchanged), id) + extension
	}
	q.target = strings.Join(segments, "/")
	if hasQuery {
		q.target += "?" + c.linkForm(query, resource)
	}
	for i, h := range q.headers {
		q.headers[i].value = c.linkHeader(h)
	}
	switch {
	case json.Valid([]byte(q.body)):
		q.body = c.linkJSON(q.body, resource)
	case q.hasType(formType):
		q.body = c.linkForm(q.body, resource)
	case q.hasType("multipart/"):
		q.body = multipartField.ReplaceAllStringFunc(q.body, func(match string) string {
			parts := multipartField.FindStringSubmatch(match)
			return parts[1] + cmp.Or(c.use(resource, parts[2], parts[3]), parts[3])
		})
	}
}

func (c *correlator) linkHeader(h header) string {
	switch {
	case standardHeader.MatchString(h.name):
		return h.value
	case h.name == "Cookie": // The jar replaces those that a response has set. Here are those that a script has stored.
		pairs := strings.Split(h.value, "; ")
		for i, pair := range pairs {
			if name, value, _ := strings.Cut(pair, "="); strings.Contains(c.sources[value], ":body") {
				pairs[i] = name + "=" + c.sources[value]
			}
		}
		return strings.Join(pairs, "; ")
	}
	at := strings.LastIndex(h.value, " ") + 1 // A scheme such as Bearer may come first.
	name := strings.TrimPrefix(strings.ToLower(h.name), "x-")
	return cmp.Or(c.sources[keyOf("", name, h.value)], h.value[:at]+cmp.Or(c.use("", name, h.value[at:]), h.value[at:]))
}

func (c *correlator) linkForm(form, resource string) string {
	pairs := strings.Split(form, "&")
	for i, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		if source := c.use(resource, unescapeValid(name), unescapeValid(value)); source != "" {
			pairs[i] = name + "=" + percentEncoded(source, unchanged)
		}
	}
	return strings.Join(pairs, "&")
}

func (c *correlator) linkJSON(body, resource string) string {
	var linked strings.Builder
	from := 0
	leaf{Result: gjson.Result{Type: gjson.JSON, Raw: body}, owner: resource}.each(func(l leaf) {
		source := c.use(l.owner, l.name, l.text())
		switch {
		case source == "" || strings.Contains(l.Str, `"`): // A GraphQL query has its IDs within a string.
			source = quotedWord.ReplaceAllStringFunc(l.Raw, func(match string) string {
				value := strings.Trim(match, `\"`)
				return `"` + cmp.Or(c.sources[value], value) + `\"`
			})
		case l.Type == gjson.String:
			source = `"` + source + `"`
		}
		if l.Index >= from && strings.HasPrefix(body[l.Index:], l.Raw) {
			linked.WriteString(body[from:l.Index] + source)
			from = l.Index + len(l.Raw)
		}
	})
	return linked.String() + body[from:]
}

// leaf is a value in a JSON document, with its name and that of the object that has it.
type leaf struct {
	gjson.Result
	owner, name string
	path        []string
	listed      bool
}

func (l leaf) text() string {
	if l.Type == gjson.Number {
		return l.Raw
	}
	return l.Str
}

// each visits the strings and numbers in order.
func (l leaf) each(visit func(leaf)) {
	const maxDepth = 32 // Each level scans its text again.
	if l.Type == gjson.String || l.Type == gjson.Number {
		visit(l)
	}
	if l.Type != gjson.JSON || len(l.path) > maxDepth {
		return
	}
	l.ForEach(func(key, value gjson.Result) bool {
		child := l
		child.Result, child.path = value, append(slices.Clip(l.path), key.String())
		switch {
		case key.Type != gjson.String:
			child.listed = true
		case envelope.MatchString(l.name):
			child.name = key.Str
		default:
			child.owner, child.name = strings.TrimPrefix(l.name, "create"), key.Str
		}
		child.each(visit)
		return true
	})
}

// offer notes a value of a response, with the arguments of its placeholder.
type offer func(owner, name, value string, where ...string)

// learn notes the values of the response at a position.
func (c *correlator) learn(position int, resource string, response gjson.Result) {
	note := func(owner, name, value string, where ...string) {
		if secret.IsName(name) {
			c.secrets.Add(value)
		}
		if key := keyOf(owner, name, value); key != "" {
			c.mention(key, newPlaceholder("response", append([]string{strconv.Itoa(position)}, where...)...))
		}
	}
	body, err := contentOf(response.Get("content"))
	switch {
	case err != nil: // It is like one that was recorded without its content.
	case json.Valid([]byte(body)):
		isCreated := response.Get("status").Int() == 201
		leaf{Result: gjson.Parse(body), owner: resource}.each(func(l leaf) {
			switch key := keyOf(l.owner, l.name, l.text()); {
			case l.listed && !isCreated && key != l.text(): // A short ID is more stable than its place in a list.
				c.mention(key, "")
			case len(l.path) == 0:
				note(resource, "id", l.text(), "match", `[^"\s]+`, "0")
			default:
				note(l.owner, l.name, l.text(), append([]string{"body"}, l.path...)...)
			}
		})
	case strings.Contains(body, "<"):
		learnPage(body, resource, note)
	default:
		note("", "", strings.TrimSpace(body), "match", `\S+`, "0")
	}
	for _, h := range response.Get("headers").Array() {
		for value := range strings.SplitSeq(h.Get("value").Str, "\n") { // Firefox joins cookies with line breaks.
			learnHeader(strings.ToLower(h.Get("name").Str), value, note)
		}
	}
	for _, cookie := range response.Get("cookies").Array() {
		learnHeader("set-cookie", cookie.Get("name").Str+"="+cookie.Get("value").Str, note)
	}
}

func learnHeader(name, value string, note offer) {
	switch {
	case name == "set-cookie":
		pair, _, _ := strings.Cut(value, ";")
		cookie, value, _ := strings.Cut(pair, "=")
		pattern := "^" + regexp.QuoteMeta(cookie) + "=([^;]*)"
		note("", cookie, unescapeValid(value), decodedInHeader, name, pattern)
		note("", cookie, value, inHeader, name, pattern)
	case name == "location":
		path, query, _ := strings.Cut(value, "?")
		segments := strings.Split(path, "/")
		for i := 1; i < len(segments); i++ {
			if strings.ContainsAny(segments[i], "0123456789") && !apiVersion.MatchString(segments[i]) {
				pattern := fmt.Sprintf(`^[^?]*/([^/?]*)(?:/[^/?]*){%d}(?:\?|$)`, len(segments)-1-i)
				note(segments[i-1], "id", unescapeValid(segments[i]), decodedInHeader, name, pattern)
			}
		}
		for pair := range strings.SplitSeq(query, "&") {
			key, value, _ := strings.Cut(pair, "=")
			note(resourceOf(path), key, unescapeValid(value), decodedInHeader, name, "[?&]"+regexp.QuoteMeta(key)+"=([^&#]*)")
		}
	case !standardHeader.MatchString(name):
		note("", strings.TrimPrefix(name, "x-"), value, "header", name)
	}
}

var apiVersion = regexp.MustCompile(`^(v|oauth)[\d.]+$`)

// learnPage notes the hidden inputs and the meta tags.
func learnPage(page, resource string, note offer) {
	counts := map[string]int{}
	for tokens := html.NewTokenizer(strings.NewReader(page)); tokens.Next() != html.ErrorToken; {
		tag, attributes := tokens.Token(), map[string]string{}
		for _, a := range tag.Attr {
			attributes[a.Key] = a.Val
		}
		name, holder := attributes["name"], map[string]string{"input": "value", "meta": "content"}[tag.Data]
		if holder == "" || name == "" || strings.Contains(name, "'") {
			continue
		}
		elements := fmt.Sprintf("//%s[@name='%s']", tag.Data, name)
		counts[elements]++
		if tag.Data == "meta" || strings.EqualFold(attributes["type"], "hidden") {
			note(resource, name, attributes[holder], "xpath", fmt.Sprintf("(%s)[%d]/@%s", elements, counts[elements], holder))
		}
	}
}
