package httpfile_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/testing/thorough"
)

func wire(lines ...string) string { return strings.Join(lines, "\r\n") }

// noon is when every request of these tests is sent.
var noon = time.Date(2026, time.January, 1, 12, 0, 0, 0, time.UTC)

func templates(arguments ...string) (all []httpfile.Template, notes string, err error) {
	r := httpfile.Reader{Env: []string{"D=0", "D=4"}}
	for _, argument := range arguments {
		if err := r.Read(argument); err != nil {
			return nil, "", err
		}
	}
	for _, text := range r.Requests() {
		all = append(all, httpfile.ParseTemplate(text))
	}
	return all, strings.Join(r.Notes, "\n"), nil
}

// read returns what caller 12 sends.
func read(argument string) (sent []string, err error) {
	all, _, err := templates(argument)
	for _, template := range all {
		text, err := (&httpfile.Session{Caller: 12}).Prepare(template, noon)
		if err != nil {
			return nil, err
		}
		sent = append(sent, text)
	}
	return sent, err
}

func TestEachCallerHasItsNumber(t *testing.T) {
	want := wire("PUT /u/12?v=12 HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Content-Length: 9", "", `{"u": 12}`)
	for _, argument := range []string{
		`PUT /u/{{$caller}}?v={{$caller}} {"u": {{$caller}}}`,
		"PUT /u/{{$caller}}?v={{$caller}}\n\n" + `{"u": {{ $caller }}}`,
	} {
		got, err := read(argument)
		require.NoError(t, err, argument)
		require.Equal(t, []string{want}, got)
	}
}

func TestOneLine(t *testing.T) {
	for argument, want := range map[string]string{
		"POST /orders/7/pay":  wire("POST /orders/7/pay HTTP/1.1", "Host: localhost", "Content-Length: 0", "", ""),
		"/a.http?b=ü":         wire("GET /a.http?b=%C3%BC HTTP/1.1", "Host: localhost", "", ""),
		"get :8080/x":         wire("GET /x HTTP/1.1", "Host: localhost:8080", "", ""),
		"GET https://api.x":   wire("GET / HTTP/1.1", "Host: api.x", "", ""),
		`PUT /x {"a": "{{ä"}`: wire("PUT /x HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Content-Length: 13", "", `{"a": "{{ä"}`),
		"POST /x a=1&b=2": wire("POST /x HTTP/1.1", "Host: localhost", "Content-Type: application/x-www-form-urlencoded",
			"Content-Length: 7", "", "a=1&b=2"),
		"GET /x\nCookie: a=1": wire("GET /x HTTP/1.1", "Cookie: a=1", "Host: localhost", "", ""),
	} {
		got, err := read(argument)
		require.NoError(t, err, argument)
		require.Equal(t, []string{want}, got)
	}
}

const sample = `@host = http://localhost:3000
@orders = {{host}}/orders

### Pay
# @name pay
POST {{ orders }}/7/pay HTTP/1.1
Authorization: Bearer a:b
// Accept: text/html
content-type: text/plain
Content-Length: 999

# not a header
first
# a comment
second

###
{{orders}}
    ?page=2
    &q=a b

###
PUT /upload

< ./body.json
`

func write(t *testing.T, text string) string {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "body.json"), []byte("[1]"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "my requests.http"), []byte(text), 0o600))
	return filepath.Join(folder, "my requests.http")
}

func TestFile(t *testing.T) {
	want := []string{
		wire("POST /orders/7/pay HTTP/1.1", "Authorization: Bearer a:b", "content-type: text/plain", "Host: localhost:3000",
			"Content-Length: 12", "", "first\nsecond"),
		wire("GET /orders?page=2&q=a%20b HTTP/1.1", "Host: localhost:3000", "", ""),
		wire("PUT /upload HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Content-Length: 3", "", "[1]"),
	}
	for _, text := range []string{sample, "\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n")} {
		got, err := read(write(t, text))
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

func bodyOf(sent string) string {
	_, body, _ := strings.Cut(sent, "\r\n\r\n")
	return body
}

// The expected bodies follow the manuals of VS Code's REST Client and of JetBrains' HTTP Client.
func TestBodies(t *testing.T) {
	const form = "POST /x\nContent-Type: application/x-www-form-urlencoded\n\n"
	for text, want := range map[string]string{
		"POST /x\n\n{}\n\n# a comment\n@a = b\n###":                                       "{}",
		"POST /x\n\n{}\n\n<> 2026-01-01T120000.200.json":                                  "{}",
		"POST /x\n\n{}\n>>! out.json":                                                     "{}",
		"POST /x\n\n{}\n> {%\n client.log(1)\n%}\n":                                       "{}",
		"POST /x\n\n{}\n###\nHTTP/1.1 200 OK\n\n[]":                                       "{}",
		"POST /x\n\n> a quote\n<b>":                                                       "> a quote\n<b>",
		"POST /x\n\n{\"a\":{{t}}}\n###\n@t = 1":                                           `{"a":1}`,
		"@f = body\nPOST /x\n\n<@ ./{{f}}.json":                                           "[1]",
		"@a = x&y z\nPOST /x\n\nq={{%a}}":                                                 "q=x%26y%20z",
		form + "a=1\n&b=2":                                                                "a=1&b=2",
		form + "a = 1 &\nb = x y &\nc = 1%+2":                                             "a=1&b=x%20y&c=1%2B2",
		form + "a=%C3%A4&b=ä":                                                             "a=%C3%A4&b=%C3%A4",
		"POST /x\nContent-Type: application/x-ndjson\n\n{}\n{}":                           "{}\n{}\n",
		"POST /x\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\n< body.json\n--b--": "--b\r\n\r\n[1]\r\n--b--",
		"POST /x\nX-REQUEST-TYPE: GraphQL\n\nmutation { pay }":                            `{"query":"mutation { pay }","variables":{}}`,
		"GRAPHQL /x\n\nquery A { b }\n\n{\"c\": {{$caller}}}": "" +
			`{"query":"query A { b }","operationName":"A","variables":{"c": 12}}`,
	} {
		got, err := read(write(t, text))
		require.NoError(t, err, text)
		require.Len(t, got, 1, text)
		require.Equal(t, want, bodyOf(got[0]), text)
	}
}

func TestHeads(t *testing.T) {
	for text, want := range map[string]string{
		"POST http://localhost:8080\n    /pay\n    /7 HTTP/2":    "POST /pay/7 HTTP/1.1\r\nHost: localhost:8080\r\n",
		"GET example.com/x?\n  a=1&\n  b=2#top\nA: b":            "GET /x?a=1&b=2 HTTP/1.1\r\nA: b\r\nHost: example.com\r\n",
		"GET /x\nAuthorization: Basic user passwd":               "Basic dXNlcjpwYXNzd2Q=\r\n",
		"GET /x\nAuthorization: Basic user:passwd":               "Basic dXNlcjpwYXNzd2Q=\r\n",
		"GET /x\nAuthorization: Basic dXNlcjpwYXNzd2Q=":          "Basic dXNlcjpwYXNzd2Q=\r\n",
		"GET http://user:passwd@localhost/x":                     "Basic dXNlcjpwYXNzd2Q=\r\n",
		"GET /x\nAuthorization: Basic u{{$caller}} p":            "Basic dTEyOnA=\r\n",
		"< {% request.variables.set('a', 'b') %}\nGET /{{a}}":    "GET /b ",
		"@a = 1\n@a = {{a}}2\nGET /{{a}}":                        "GET /12 ",
		"GET /{{$timestamp}}/{{$timestamp -3 h}}":                "GET /1767268800/1767258000 ",
		"GET /x\nA: {{$isoTimestamp}} {{$datetime rfc1123 1 M}}": "A: 2026-01-01T12:00:00.000Z Sun, 01 Feb 2026 12:00:00 GMT\r\n",
		"GET /x?at={{$datetime \"DD-MM-YYYY HH:mm\" 1 y}}":       "GET /x?at=01-01-2027%2012:00 ",
	} {
		got, err := read(write(t, text))
		require.NoError(t, err, text)
		require.Contains(t, got[0], want, text)
	}
}

func TestNotes(t *testing.T) {
	for text, want := range map[string]string{
		"POST /x\n\n{\n// b\n}\n# c":      "",
		"POST /x\n\na\n# b\nc":            "line 4: a line that begins with # or // is left out",
		"POST /x\n\n{}\n\nGET /y":         "line 5: this is sent as a part of a body",
		"@a = 1\nGET /{{a}}\n###\n@a = 2": "line 2: {{a}} has its value of line 1; VS Code would take that of line 4",
	} {
		_, notes, err := templates(write(t, text))
		require.NoError(t, err)
		require.Contains(t, notes, want)
		require.Equal(t, want == "", notes == "", notes)
	}
	all, notes, err := templates(`POST /x {"a": "{{name}}"}`)
	require.NoError(t, err)
	require.Equal(t, `{"a": "{{name}}"}`, bodyOf(all[0].Wire))
	require.Contains(t, notes, "{{name}} is not a variable")
}

func TestFilesBesideIt(t *testing.T) {
	with := func(text string, namesAndContents ...string) ([]string, error) {
		path := write(t, text)
		for i := 0; i < len(namesAndContents); i += 2 {
			require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), namesAndContents[i]), []byte(namesAndContents[i+1]), 0o600))
		}
		return read(path)
	}
	got, err := with("POST /x\n\n{{a}} {{b}} {{c}} {{$dotenv D}}\n< raw\n<@ raw", "raw", "{{$timestamp}}{{a}}",
		"http-client.env.json", `{"prod": {"a": 0}, "dev": {"a": 1, "b": 0}, "$shared": {"c": 3}}`,
		"http-client.private.env.json", `{"dev": {"b": "2"}}`)
	require.NoError(t, err)
	require.Equal(t, "1 2 3 4\n{{$timestamp}}{{a}}\n17672688001", bodyOf(got[0]))
	_, err = with("GET /{{a}}", "http-client.env.json", `{"eu": {"a": 1}, "us": {"a": 2}}`)
	require.ErrorContains(t, err, "has the environments eu, us")
}

func TestBadInput(t *testing.T) {
	for text, want := range map[string]string{
		"":                                   "there is no request",
		"# a\n\nPOST orders":                 "line 3: want a method and a path",
		"GET /{{id}}":                        "line 1: {{id}} is not defined: want a line such as @name = value",
		"POST /x\n{\"a\": 1}":                "line 2: \"{\\\"a\\\": 1}\": want a header",
		"GET /a b":                           "line 1: \"b\" follows the path",
		"GET /%zz":                           "line 1: invalid URL escape",
		"GET /x\n\n> {% client.log()":        "line 3: the script never ends",
		"GET /x\n> {% %}\nGET /y":            "line 3: \"GET /y\" follows the end of a request",
		"GET /x\n\n> missing.js":             "line 3: open ",
		"@a = {{b}}\n@b = {{a}}\nGET /{{a}}": "line 3: {{a}} is defined by itself",
		"GET /{{$processEnv A}}":             "line 1: {{$processEnv A}} is not set: want it in --env",
		"GET /{{$aadToken}}":                 "line 1: {{$aadToken}} is not defined: want $caller, $guid",
		"GET /{{$randomInt 5 5}}":            "has bad arguments",
		"GET /{{$timestamp 1 day}}":          "has a bad offset",
		"GET /{{$datetime 'yyyy'}}":          "has the unknown field y",
		"GET /{{a.response.body.$.id}}\n###\n# @name a\nGET /":  "line 1: {{a.response.body.$.id}}: no earlier request has that name",
		"# @name a\nGET /\n###\nGET /{{a.response.body.$..id}}": "line 4: {{a.response.body.$..id}}: want * or a JSONPath",
		"GET /x\nAuthorization: Digest user secret":             "Digest authentication is not computed",
		"GRPC localhost:8080/Pay/Do":                            "GRPC requests cannot be sent",
		"GRAPHQL /q\n\n{ a }\n\n{\"b\": }":                      "the variables of the GraphQL query are malformed",
		"POST /x\n\n< missing.json":                             "line 3: open ",
		"GET /x\nHost: a\nHost: b":                              "too many Host headers",
	} {
		_, err := read(write(t, text))
		require.ErrorContains(t, err, want, text)
	}
	for argument, want := range map[string]string{"": "or a .http file", "POST": "or a .http file", "missing.http": "no such file", "/missing/a.http": "no such file"} {
		_, err := read(argument)
		require.ErrorContains(t, err, want, argument)
	}
}

func TestLimits(t *testing.T) {
	thorough.Only(t)
	try := func(text string, included int) error {
		path := write(t, text)
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "big"), make([]byte, included), 0o600))
		_, err := read(path)
		return err
	}
	require.NoError(t, try("POST /x\n\n< big", 1<<20))
	require.ErrorContains(t, try("POST /x\n\n< big", 1<<20+1), "larger than the limit of 1 MiB")
	require.ErrorContains(t, try("POST /x\n\n"+strings.Repeat("< big\n", 17), 1<<20), "line 19: variables and included files add more")
	text := "@a = " + strings.Repeat("x", 1<<14) + "\nPOST /x\n\n" + strings.Repeat("{{a}}", 1<<10)
	require.NoError(t, try(text, 0))
	require.ErrorContains(t, try(text+"{{a}}", 0), "line 4: variables and included files add more than the limit of 16 MiB")
}
