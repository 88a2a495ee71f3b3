package httpfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"locksim/internal/base/secret"
)

// scope is one of Postman's sets of variables. A later one hides an earlier one.
type scope int

const (
	// folderScope is in the format, and converters fill it, but Postman itself ignores it.
	folderScope scope = iota
	globalScope
	collectionScope
	environmentScope
	localScope
	scopeCount
)

// variable is the value of one. Its text may have other variables and placeholders.
type variable struct {
	text string
	// setter is the request whose script has set it, at position. It is nil for a value from a file.
	setter   *item
	position int
	// unreadable means that the script cannot be followed.
	unreadable bool
	// numeric means that a script would add it to a number, and not append it.
	numeric bool
}

// IsEnvironment reports whether a text is an export of a Postman environment, or of the globals.
func IsEnvironment(text string) bool {
	values := unwrapped(text, "environment").Get("values")
	return values.IsArray() && json.Valid([]byte(text)) &&
		!slices.ContainsFunc(values.Array(), func(v gjson.Result) bool { return !v.Get("key").Exists() })
}

// postmanEnvironments returns those that were given, or else the only one beside the collection.
func (s *source) postmanEnvironments() ([]string, error) {
	if len(s.Environments) > 0 {
		return s.Environments, nil
	}
	files, err := os.ReadDir(filepath.Dir(s.path))
	if err != nil {
		return nil, err
	}
	files = slices.DeleteFunc(files, func(f os.DirEntry) bool { return !strings.HasSuffix(f.Name(), "postman_environment.json") })
	if len(files) > 1 {
		s.note("none of the %d environments beside it is used; name one, as in --env-file %s", len(files), s.beside(files[0].Name()))
	}
	if len(files) != 1 {
		return nil, nil
	}
	path := s.beside(files[0].Name())
	text, err := s.load(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if !IsEnvironment(text) {
		return nil, fmt.Errorf(`%s is malformed: want JSON such as {"values": [{"key": "id", "value": "7"}]}`, path)
	}
	s.note("variables come from %s", path)
	return []string{text}, nil
}

func (p *postman) resetVariables(root gjson.Result, environments []string) {
	for i := range p.scopes {
		p.scopes[i] = map[string]variable{}
	}
	p.define(collectionScope, enabled(root.Get("variable")))
	for _, text := range environments {
		file, in := unwrapped(text, "environment"), environmentScope
		if file.Get("_postman_variable_scope").Str == "globals" {
			in = globalScope
		}
		p.define(in, enabled(file.Get("values")))
	}
}

func (p *postman) define(in scope, entries []gjson.Result) {
	for _, entry := range entries {
		name, value := cmp.Or(entry.Get("key").String(), entry.Get("id").Str), entry.Get("value")
		if name != anyName {
			p.scopes[in][name] = variable{text: value.String(), numeric: value.Type == gjson.Number}
		}
		if entry.Get("type").Str == "secret" || secret.IsName(name) {
			p.Secrets.Add(value.String())
		}
	}
}

// current returns the value that Postman would have in some scopes, unless --env has one.
func (p *postman) current(name string, scopes []map[string]variable) (v variable, found bool) {
	if text, given := p.envValue(name); given {
		p.keepSecret(name, text)
		return variable{text: text}, true
	}
	for _, key := range []string{name, anyName} {
		for _, variables := range slices.Backward(scopes) {
			if v, found := variables[key]; found {
				if v.setter != nil && v.position != p.position {
					p.shared[v.position] = true
				}
				return v, true
			}
		}
	}
	return variable{}, false
}

// valueFor returns the value that a request gets. People send the requests of a collection in any order, so a variable
// that is empty, or has the token of an old session, takes what a later request puts into it.
func (p *postman) valueFor(name string) (v variable, found bool) {
	v, found = p.current(name, p.scopes[:])
	if _, given := p.envValue(name); given || v.setter != nil || v.text != "" && (p.item.isEntrance || !secret.IsName(name)) {
		return v, found
	}
	for _, later := range p.assignments[name] {
		if later.position != p.position && (v.text == "" || len(responsesIn(later.text)) > 0) {
			p.shared[later.position] = true
			return later, true
		}
	}
	return v, found
}

// lacks reports whether a {{variable}} has no value.
func (p *postman) lacks(reference string) bool {
	v, _ := p.valueFor(strings.Trim(reference, "{}"))
	return v.text == "" && !v.unreadable
}

// precedesToken reports whether a credential is one that the request is there to get. A login often inherits one.
func (p *postman) precedesToken(credential string) bool {
	return slices.ContainsFunc(postmanReference.FindAllStringSubmatch(credential, -1), func(parts []string) bool {
		name := parts[1]
		v, _ := p.current(name, p.scopes[:])
		if _, given := p.envValue(name); given || strings.HasPrefix(name, "$") {
			return false
		}
		isSource := len(p.assignments[name]) > 0 && p.assignments[name][0].position == p.position
		return v.setter == nil && (isSource || p.item.isEntrance && (v.text == "" || len(p.assignments[name]) > 0))
	})
}

var postmanReference = regexp.MustCompile(`\{\{([^{}]+)\}\}`)

// resolve replaces the variables of a text from the inside out. One that has no value stays, and fails the request.
func (p *postman) resolve(text string) string {
	const maxRounds = 19 // That is Postman's limit.
	for range maxRounds {
		changed := false
		text = postmanReference.ReplaceAllStringFunc(text, func(match string) string {
			if match == Caller || strings.Contains(match, ":") && placeholder.MatchString(match) {
				return match
			}
			value, err := p.textOf(match[len("{{") : len(match)-len("}}")])
			if err := cmp.Or(err, p.grow(value)); err != nil {
				p.fail(err)
				return match
			}
			changed = true
			return value
		})
		if !changed {
			return text
		}
	}
	p.fail(fmt.Errorf("%.60s is defined by itself", postmanReference.FindString(text)))
	return text
}

func (p *postman) textOf(name string) (string, error) {
	v, found := p.valueFor(name)
	switch {
	case v.text == "" && dynamicVariables[name] != "":
		return p.expand(dynamicVariables[name])
	case v.unreadable:
		return "", fmt.Errorf("{{%.60s}} may be set by a script of %.60q that cannot be followed: want --env %.60[1]s=VALUE", name, v.setter.name)
	case !found:
		return "", fmt.Errorf("{{%.60s}} %w: want it in the environment file, or --env %.60[1]s=VALUE", name, errUndefined)
	case v.text == "" && !slices.Contains(p.empty, name):
		p.empty = append(p.empty, name)
	}
	return v.text, nil
}

// dynamicVariables holds Postman's in the words of a .http file. Made-up names and texts are random letters.
var dynamicVariables = func() map[string]string {
	const word = "{{$random.alphabetic(8)}}"
	all := map[string]string{"$guid": "{{$guid}}", "$timestamp": "{{$timestamp}}", "$isoTimestamp": "{{$isoTimestamp}}"}
	for names, value := range map[string]string{
		"UUID":                 "{{$guid}}",
		"Int":                  "{{$randomInt 0 1001}}",
		"Boolean":              "true",
		"AlphaNumeric":         "{{$random.hexadecimal(1)}}",
		"Email ExampleEmail":   "{{$random.email}}",
		"Password":             "{{$random.alphanumeric(15)}}",
		"Price":                "{{$randomInt 1 1000}}.00",
		"BankAccount":          "{{$randomInt 10000000 100000000}}",
		"PhoneNumber":          "{{$randomInt 200 1000}}-555-{{$randomInt 1000 10000}}",
		"IP":                   "192.0.2.{{$randomInt 1 255}}",
		"HexColor":             "#{{$random.hexadecimal(6)}}",
		"Url ImageUrl":         "https://example.com/" + word,
		"StreetAddress":        "{{$randomInt 1 1000}} " + word,
		"FullName ProductName": word + " " + word,
		"FirstName LastName UserName Word Noun Verb Adjective LoremWord LoremSlug City Country StreetName Product Color Department": word,
		"Words Phrase CompanyName JobTitle CatchPhrase LoremWords LoremSentence LoremSentences LoremParagraph LoremText":            word + " " + word,
	} {
		for name := range strings.FieldsSeq(names) {
			all["$random"+name] = value
		}
	}
	return all
}()
