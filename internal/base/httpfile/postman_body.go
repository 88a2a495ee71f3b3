package httpfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/tidwall/gjson"
)

var (
	languageTypes = map[string]string{
		"json": "application/json", "xml": "application/xml", "html": "text/html", "javascript": "application/javascript",
	}
	stringOrComment = regexp.MustCompile(`("(?:\\.|[^"\\])*")|//[^\r\n]*|(?s:/\*.*?\*/)`)
)

func (p *postman) readPayload(q *request, body gjson.Result) {
	switch mode := body.Get("mode").Str; mode {
	case "", "none":
	case "raw":
		text, language := body.Get("raw").String(), body.Get("options.raw.language").Str
		if text == "" {
			return
		}
		q.fallBack("Content-Type", cmp.Or(languageTypes[language], "text/plain"))
		if language == "json" || language == "" && q.hasType("application/json") {
			text = stringOrComment.ReplaceAllString(text, "$1")
		}
		q.body = p.resolve(text)
	case "urlencoded":
		if fields := p.fields(body.Get(mode)); len(fields) > 0 {
			q.setForm(fields, escapeComponent)
		}
	case "formdata":
		if fields := p.fields(body.Get(mode)); len(fields) > 0 {
			q.setMultipart(fields)
		}
	case "graphql":
		p.readGraphQL(q, body.Get(mode))
	case "file":
		if content := body.Get("file.content").Str; content != "" {
			q.body = literal(content)
			return
		}
		file := p.upload(body.Get("file.src").Str)
		q.body = file.value
		q.fallBack("Content-Type", file.kind)
	default:
		p.fail(fmt.Errorf("its body has the mode %.20q: want raw, urlencoded, formdata, graphql or file", mode))
	}
}

func (p *postman) readGraphQL(q *request, body gjson.Result) {
	q.body = `{"query":` + jsonString(p.resolve(body.Get("query").Str))
	if name := body.Get("operationName").Str; name != "" {
		q.body += `,"operationName":` + jsonString(p.resolve(name))
	}
	if variables := p.resolve(body.Get("variables").String()); strings.TrimSpace(variables) != "" {
		q.body += `,"variables":` + variables
	}
	q.body += "}"
	if !json.Valid([]byte(sampled(q.body))) {
		p.fail(errors.New("the variables of the GraphQL query are malformed: want a JSON object"))
	}
	q.fallBack("Content-Type", "application/json")
}

func (p *postman) fields(list gjson.Result) (fields []field) {
	for _, entry := range enabled(list) {
		if !entry.IsObject() {
			p.fail(errors.New("its form is malformed: want a list of keys and values"))
		}
		name, kind := p.resolve(entry.Get("key").String()), entry.Get("contentType").Str
		if entry.Get("type").Str != "file" {
			fields = append(fields, field{name: name, value: p.resolve(entry.Get("value").String()), kind: kind})
			continue
		}
		for source := range strings.SplitSeq(joined(entry.Get("src"), "\n"), "\n") {
			file := p.upload(source)
			file.name, file.kind = name, cmp.Or(kind, file.kind)
			fields = append(fields, file)
		}
	}
	return fields
}

// upload reads a file in the collection's folder. A path outside it is one on its author's machine, so only its name counts.
func (p *postman) upload(name string) field {
	name = strings.ReplaceAll(p.resolve(name), `\`, "/")
	if name == "" {
		p.fail(errors.New("it uploads a file, and none is selected"))
		return field{}
	}
	if !filepath.IsLocal(name) || strings.Contains(name, ":") {
		name = path.Base(name)
	}
	content, err := p.include(name)
	if err != nil {
		p.fail(fmt.Errorf("it uploads a file: %w", err))
	}
	kind := cmp.Or(fileTypes[strings.ToLower(path.Ext(name))], "application/octet-stream")
	return field{value: content, filename: path.Base(name), kind: kind}
}
