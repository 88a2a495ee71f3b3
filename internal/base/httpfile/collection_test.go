package httpfile_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
)

func collect(t *testing.T, r httpfile.Reader, files ...string) *httpfile.Reader {
	t.Helper()
	var paths []string
	for _, text := range files {
		paths = append(paths, write(t, text))
	}
	r.Collecting = true
	for _, path := range r.InOrder(paths) {
		require.NoError(t, r.Read(path))
	}
	return &r
}

// converse returns what a caller sends, each a second after the last, to a service that always gives one response.
func converse(t *testing.T, r *httpfile.Reader, header http.Header, body string) (sent []string) {
	t.Helper()
	session := httpfile.Session{Caller: 1}
	for i, text := range r.Requests() {
		template, now := httpfile.ParseTemplate(text), noon.Add(time.Duration(i)*time.Second)
		request, err := session.Prepare(template, now)
		require.NoError(t, err)
		session.Receive(i, template, "/", httpfile.Response{Header: header, Body: []byte(body)}, now)
		sent = append(sent, request)
	}
	return sent
}

func titlesOf(r *httpfile.Reader) (titles []string) {
	for _, text := range r.Requests() {
		titles = append(titles, httpfile.ParseTemplate(text).Title())
	}
	return titles
}

const partlyBroken = `# @name a
POST /a?token=abcdef123456&b={{missing}}

> {% client.global.set("id", response.body.id) %}
###
GET /b/{{a.response.body.id}}
###
GET /c/{{id}}
###
POST https://hooks.example/T0A1B2C3D4E5F6G7H8I9J0K1
###
# @name d
POST http://localhost:8080/d
###
GET /e/{{d.response.body.id}}
`

func TestCollectingSkipsWhatCannotBeSent(t *testing.T) {
	r := collect(t, httpfile.Reader{}, partlyBroken, "GET /f/{{d.response.body.id}}")
	require.Equal(t, []string{"POST /d", "GET /e/...", "GET /f/..."}, titlesOf(r))
	sent := converse(t, r, http.Header{}, `{"id": 3}`)
	require.Contains(t, sent[0], "Host: localhost:8080")
	require.Contains(t, sent[2], "/f/3")
	require.Contains(t, r.Skipped[0].Reason, "line 2: {{missing}} is not defined")
	require.Equal(t, []httpfile.Skipped{
		{Request: "GET /b/...", Reason: "it needs the response to POST /a, which is skipped"},
		{Request: "GET /c/...", Reason: "it needs the response to POST /a, which is skipped"},
		{Request: "POST /...", Reason: "it goes to another host, hooks.example", Foreign: true},
	}, r.Skipped[1:])

	_, err := read(write(t, partlyBroken))
	require.ErrorContains(t, err, "line 2: {{missing}} is not defined")
}

func TestOtherFormatsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		`{"openapi": "3.0.0"}`:                  "OpenAPI",
		"openapi: 3.0.0\npaths:\n  /a:\n":       "OpenAPI",
		`{"__export_format": 4}`:                "Insomnia",
		"meta {\n  name: a\n}":                  "Bruno",
		`{"requests": [{"collectionId": "a"}]}`: "v1",
		"a: b\n":                                "YAML",
		"\x89PNG\x01\x02\x03":                   "binary",
		`[1]`:                                   "this JSON has neither",
		"{\n\"item\": [":                        "line 2: malformed JSON",
		`{"log": {"entries": []}}`:              "there is no request",
		`{"item": [{"request": "/{{a}}"}]}`:     "no request can be sent",
		strings.Repeat("#", 1<<20+1):            "limit of 1 MiB",
		`{"item": [` + strings.Repeat("{},", 10_000) + "{}]}": "limit of 10000 requests",
	} {
		path := filepath.Join(t.TempDir(), "api")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		require.ErrorContains(t, (&httpfile.Reader{Collecting: true}).Read(path), want)
	}
	for _, missing := range []string{"a.har", "my api.json", filepath.Join(t.TempDir(), "a.json"), "/no/folder/a.har"} {
		_, err := read(missing)
		require.ErrorIs(t, err, os.ErrNotExist, missing)
	}
	for _, request := range []string{"/orders.json", "/orders/7.json", "GET http://localhost/a.json"} {
		_, err := read(request)
		require.NoError(t, err)
	}
}
