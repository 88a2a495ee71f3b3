package httpfile

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/tdewolff/parse/v2/js"
	"github.com/tidwall/gjson"
)

// item is a request of a Postman collection, with what it inherits from its folders.
type item struct {
	name          string
	request, auth gjson.Result
	// events holds the scripts, from the collection's to its own. The first inherited ones are not its own.
	events    []gjson.Result
	inherited int
	variables []gjson.Result
	// keepsBody means that even a GET has its body.
	keepsBody, noCookies bool
	// isEntrance means that it is a login or a registration, which comes before any token.
	isEntrance bool
}

// postman is a collection while it is read.
type postman struct {
	*source
	scopes [scopeCount]map[string]variable
	// position is that of the current request, and item is the request.
	position int
	item     *item
	// problem is the first that the current request has.
	problem error
	// empty names its variables so far whose value is empty.
	empty []string
	// scriptedHeaders are those that its scripts add.
	scriptedHeaders []header
	// assignments holds what the scripts of all requests put into each variable. In the first pass, it is incomplete.
	assignments map[string][]variable
	// shared holds the positions of the requests that set a variable for another one.
	shared map[int]bool
	parsed map[string]*js.AST
}

// drawsPerRequest gives each request its own range of random draws, and its tests the second half, so that a value from an
// earlier pass is still the same.
const drawsPerRequest = 100_000

var schemaVersion = regexp.MustCompile(`/v(\d+)\.\d`)

func (s *source) readPostman(root gjson.Result) error {
	if parts := schemaVersion.FindStringSubmatch(root.Get("info.schema").Str); parts != nil && parts[1] != "2" {
		return fmt.Errorf("info.schema says that this is a Postman collection v%.10s: %s", parts[1], wantFormat)
	}
	items, err := flatten(nil, root, item{}, 0)
	if err != nil {
		return err
	}
	environments, err := s.postmanEnvironments()
	if err != nil {
		return err
	}
	p := &postman{source: s, assignments: map[string][]variable{}, shared: map[int]bool{}, parsed: map[string]*js.AST{}}
	// The first pass finds out what later requests set, and the second who uses that.
	const passes = 3
	notes, draws := len(s.Notes), s.draws
	for range passes {
		s.requests, s.Notes, s.added = s.requests[:s.first], s.Notes[:notes], 0
		p.resetVariables(root, environments)
		for i := range items {
			p.position, p.item, s.draws = s.first+i, &items[i], draws+i*drawsPerRequest
			s.requests = append(s.requests, p.readItem())
			if err := s.grow(""); err != nil {
				return err
			}
		}
	}
	for _, q := range s.requests[s.first:] {
		s.Secrets.Scan(q.wire())
	}
	s.keepRecordedService("")
	return s.settle()
}

// flatten appends the requests of a folder, or a single one.
func flatten(items []item, node gjson.Result, it item, depth int) (_ []item, err error) {
	const maxDepth = 50
	if depth > maxDepth {
		return nil, fmt.Errorf("folders are nested deeper than the limit of %d", maxDepth)
	}
	fields := node.Map()
	it.name, it.request = fields["name"].String(), fields["request"]
	it.inherited, it.events = len(it.events), slices.Concat(it.events, enabled(fields["event"]))
	if depth > 0 {
		it.variables = slices.Concat(it.variables, enabled(fields["variable"]))
	}
	for _, auth := range []gjson.Result{fields["auth"], it.request.Get("auth")} {
		if kind := auth.Get("type").Str; kind != "" && kind != "inherit" {
			it.auth = auth
		}
	}
	for name, setting := range map[string]*bool{"disableBodyPruning": &it.keepsBody, "disableCookies": &it.noCookies} {
		if value := fields["protocolProfileBehavior"].Get(name); value.Exists() {
			*setting = value.Bool()
		}
	}
	if fields["item"].Type == gjson.Null {
		items = append(items, it)
	}
	if len(items) > maxRequests {
		return nil, errTooMany
	}
	for _, child := range fields["item"].Array() {
		items, err = flatten(items, child, it, depth+1)
		if err != nil {
			return nil, err
		}
	}
	return items, nil
}

// enabled returns the entries of a list that are not switched off.
func enabled(list gjson.Result) []gjson.Result {
	return slices.DeleteFunc(list.Array(), func(entry gjson.Result) bool {
		on := entry.Get("enabled")
		return entry.Get("disabled").Bool() || on.Type != gjson.Null && !on.Bool()
	})
}

// joined returns a text that may be given as a list of its parts.
func joined(parts gjson.Result, separator string) string {
	var texts []string
	for _, part := range parts.Array() {
		if part.IsObject() {
			part = part.Get("value")
		}
		texts = append(texts, part.String())
	}
	return strings.Join(texts, separator)
}

func (p *postman) fail(err error) { p.problem = cmp.Or(p.problem, err) }

var signUpPath = regexp.MustCompile(`(?i)^[^?]*/(register|sign[_-]?up)\b`)

func (p *postman) readItem() *request {
	firstDraw := p.draws
	p.problem, p.scriptedHeaders, p.scopes[folderScope] = nil, nil, map[string]variable{}
	p.define(folderScope, p.item.variables)
	url := p.item.request.Get("url")
	if p.item.request.Type == gjson.String {
		url = p.item.request
	}
	address := addressOf(url)
	p.item.isEntrance = (loginPath.MatchString(address) || signUpPath.MatchString(address)) &&
		strings.EqualFold(p.item.request.Get("method").Str, "POST") && !strings.Contains(strings.ToLower(address), "refresh")
	p.runScripts("prerequest")
	p.empty = nil
	q := p.readAddress(strings.ToUpper(p.resolve(cmp.Or(p.item.request.Get("method").Str, "GET"))), address, url)
	q.noCookies = p.item.noCookies
	p.readHeaders(q)
	p.authorize(q)
	if body := p.item.request.Get("body"); !body.Get("disabled").Bool() && (p.item.keepsBody || !q.onlyReads()) {
		p.readPayload(q, body)
	}
	q.fallBack("Accept", "*/*")
	q.omitted, q.empty = []string{"content-type"}, p.empty
	q.problem = cmp.Or(p.problem, q.problem, q.checkExported())
	p.draws = firstDraw + drawsPerRequest/2
	p.runScripts("test")
	return q
}

// addressOf returns a URL with its variables. Like Postman, it prefers the parts to the text in "raw".
func addressOf(url gjson.Result) string {
	if !url.IsObject() {
		return strings.TrimSpace(url.Str)
	}
	address, path := joined(url.Get("host"), "."), joined(url.Get("path"), "/")
	if address == "" && url.Get("raw").Str != "" {
		return strings.TrimSpace(url.Get("raw").Str)
	}
	if protocol := url.Get("protocol").Str; protocol != "" {
		address = protocol + "://" + address
	}
	if port := url.Get("port").String(); port != "" {
		address += ":" + port
	}
	if path != "" {
		address += "/" + strings.TrimPrefix(path, "/")
	}
	separator := "?"
	for _, parameter := range enabled(url.Get("query")) {
		address += separator + escapeQuery(parameter.Get("key").String())
		if value := parameter.Get("value"); value.Type != gjson.Null {
			address += "=" + escapeQuery(value.String())
		}
		separator = "&"
	}
	return strings.TrimSpace(address)
}

var (
	escapeQuery = strings.NewReplacer("&", "%26", "#", "%23", "'", "%27").Replace
	// baseVariable matches an address whose host is a variable, up to the path.
	baseVariable = regexp.MustCompile(`^(?:[^/]*://)?(\{\{[^{}]+\}\})(?::(?:\d+|\{\{[^{}]+\}\}))?`)
	portVariable = regexp.MustCompile(`^((?:[^/]*://)?[^/:]+):(\{\{[^{}]+\}\})`)
	pathVariable = regexp.MustCompile(`/:[^/.]+|/\{\{[^{}]+\}\}$|/\{\{[^{}]+\}\}/\b`)
)

func (p *postman) readAddress(method, address string, url gjson.Result) *request {
	if address == "" {
		return unsendable(method, fmt.Sprintf("%q", p.item.name), errors.New("it has no URL"))
	}
	address, query, hasQuery := strings.Cut(address, "?")
	base := ""
	if parts := baseVariable.FindStringSubmatch(address); parts != nil && p.lacks(parts[1]) {
		base, address = parts[1], "/"+strings.TrimPrefix(address[len(parts[0]):], "/")
	} else if parts := portVariable.FindStringSubmatch(address); parts != nil && p.lacks(parts[2]) {
		address = parts[1] + address[len(parts[0]):]
	}
	address = p.resolve(pathVariable.ReplaceAllStringFunc(address, func(match string) string {
		segment := match
		if name, found := strings.CutPrefix(match, "/:"); found {
			segment = "/" + valueOfKey(url.Get("variable"), name)
		}
		want := "a value"
		if parts := postmanReference.FindStringSubmatch(segment); parts != nil {
			want = fmt.Sprintf("--env %.60s=VALUE", parts[1])
		}
		segment = p.resolve(segment)
		if strings.Trim(segment, "/") == "" { // Postman would send it to another route.
			p.fail(fmt.Errorf("%.60s in its path is empty: want %s", strings.Trim(match, "/"), want))
			return strings.NewReplacer("{{", ":", "}}", "").Replace(match)
		}
		return segment
	}))
	if hasQuery {
		address += "?" + strings.ReplaceAll(p.resolve(query), "'", "%27")
	}
	if anyScheme.MatchString(address) && !scheme.MatchString(address) {
		return unsendable(method, anyScheme.FindString(address)+"...", foreign("it is not an HTTP request"))
	}
	q := &request{method: method}
	if err := cmp.Or(p.problem, q.setAddress(strings.TrimSpace(address))); err != nil {
		q = unsendable(method, address, err)
	}
	q.base = base
	return q
}

// valueOfKey looks in a list of keys and values, or in the object that v2.0 has instead.
func valueOfKey(list gjson.Result, key string) string {
	for _, entry := range list.Array() {
		if list.IsArray() && cmp.Or(entry.Get("key").Str, entry.Get("id").Str) == key {
			return entry.Get("value").String()
		}
	}
	return list.Map()[key].String()
}

func (p *postman) readHeaders(q *request) {
	var headers []header
	list := p.item.request.Get("header")
	for line := range strings.Lines(list.Str) {
		if name, value, _ := strings.Cut(line, ":"); !strings.HasPrefix(name, "//") {
			headers = append(headers, header{name, value})
		}
	}
	for _, h := range enabled(list) {
		headers = append(headers, header{h.Get("key").String(), h.Get("value").String()})
	}
	for _, added := range p.scriptedHeaders {
		headers = append(slices.DeleteFunc(headers, func(h header) bool { return strings.EqualFold(h.name, added.name) }), added)
	}
	for _, h := range headers {
		name := strings.TrimSpace(p.resolve(h.name))
		if name != "" && !transportHeader.MatchString(name) && !(strings.EqualFold(name, "Authorization") && p.precedesToken(h.value)) {
			q.headers = append(q.headers, header{name, strings.TrimSpace(p.resolve(h.value))})
		}
	}
}

func (p *postman) authorizeBasic(q *request, user, password string) {
	q.removeHeader("Authorization")
	p.Secrets.Add(password)
	q.user = user + ":" + password
	if !placeholder.MatchString(q.user) {
		q.fallBack("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(q.user)))
	} else if strings.Contains(user, " ") { // The session would take the space for the separator.
		p.fail(errors.New("its user name has a space: want constant credentials with such a name"))
	}
}

func (p *postman) authorize(q *request) {
	kind := p.item.auth.Get("type").Str
	raw := func(key string) string { return valueOfKey(p.item.auth.Get(gjson.Escape(kind)), key) }
	name, prefix, credential, inQuery := "Authorization", "", "", false
	switch kind {
	case "", "noauth":
		return
	case "basic":
		p.authorizeBasic(q, p.resolve(raw("username")), p.resolve(raw("password")))
		return
	case "bearer":
		prefix, credential = "Bearer ", raw("token")
	case "apikey":
		name, credential, inQuery = p.resolve(raw("key")), raw("value"), raw("in") == "query"
	case "oauth2":
		prefix, credential = strings.TrimSpace(p.resolve(cmp.Or(raw("headerPrefix"), "Bearer")))+" ", raw("accessToken")
		if raw("addTokenTo") == "queryParams" {
			name, inQuery = "access_token", true
		}
		if credential == "" {
			p.fail(errors.New("its OAuth 2.0 settings have no access token, and none is requested: want a bearer token"))
		}
	default:
		p.fail(fmt.Errorf("%.20s authentication is not computed: want bearer, basic, apikey, or oauth2 with a token", kind))
	}
	if p.precedesToken(credential) {
		return
	}
	credential = strings.TrimSpace(p.resolve(credential))
	p.Secrets.Add(credential)
	switch {
	case credential == "" || name == "":
	case inQuery:
		separator := "?"
		if strings.Contains(q.target, "?") {
			separator = "&"
		}
		q.target += separator + outsidePlaceholders(escapeQuery(name)+"="+escapeQuery(credential), escapeURL)
	default:
		q.removeHeader(name)
		q.headers = append(q.headers, header{name, prefix + credential})
	}
}
