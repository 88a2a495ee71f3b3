package httpfile_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
)

func wire(lines ...string) string { return strings.Join(lines, "\r\n") }

func TestEachCallerHasItsNumber(t *testing.T) {
	want := wire("PUT /u/12?v=12 HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Content-Length: 9", "", `{"u": 12}`)
	for _, argument := range []string{
		`PUT /u/{{$caller}}?v={{$caller}} {"u": {{$caller}}}`,
		"PUT /u/{{$caller}}?v={{$caller}}\n\n" + `{"u": {{ $caller }}}`,
	} {
		got, err := httpfile.Read(argument)
		require.NoError(t, err, argument)
		require.Equal(t, want, httpfile.From(got[0], 12))
	}
}

func TestOneLine(t *testing.T) {
	for argument, want := range map[string]string{
		"POST /orders/7/pay":  wire("POST /orders/7/pay HTTP/1.1", "Host: localhost", "Content-Length: 0", "", ""),
		"/a.http?b=ü":         wire("GET /a.http?b=ü HTTP/1.1", "Host: localhost", "", ""),
		"get :8080/x":         wire("GET /x HTTP/1.1", "Host: localhost:8080", "", ""),
		"GET https://api.x":   wire("GET / HTTP/1.1", "Host: api.x", "", ""),
		`PUT /x {"a": "{{ä"}`: wire("PUT /x HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Content-Length: 13", "", `{"a": "{{ä"}`),
		"POST /x a=1&b=2": wire("POST /x HTTP/1.1", "Host: localhost", "Content-Type: application/x-www-form-urlencoded",
			"Content-Length: 7", "", "a=1&b=2"),
		"GET /x\nCookie: a=1": wire("GET /x HTTP/1.1", "Cookie: a=1", "Host: localhost", "", ""),
	} {
		got, err := httpfile.Read(argument)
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
# kept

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
			"Content-Length: 12", "", "first\n# kept"),
		wire("GET /orders?page=2&q=a%20b HTTP/1.1", "Host: localhost:3000", "", ""),
		wire("PUT /upload HTTP/1.1", "Host: localhost", "Content-Type: application/json", "Content-Length: 3", "", "[1]"),
	}
	for _, text := range []string{sample, "\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n")} {
		got, err := httpfile.Read(write(t, text))
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

func TestBadInput(t *testing.T) {
	for text, want := range map[string]string{
		"":                               "there is no request",
		"# a\n\nPOST orders":             "line 3: want a method and a path",
		"GET /{{id}}":                    "line 1: {{id}} is not defined: want a line such as @name = value",
		"POST /x\n{\"a\": 1}":            "line 2: \"{\\\"a\\\": 1}\": want a header",
		"GET /a b":                       "line 1: \"b\" follows the path",
		"GET /%zz":                       "line 1: invalid URL escape",
		"GET /x\n\n> {% client.log() %}": "line 3: scripts are not run",
		"POST /x\n\n< missing.json":      "line 3: open ",
		"GET /x\nHost: a\nHost: b":       "too many Host headers",
	} {
		_, err := httpfile.Read(write(t, text))
		require.ErrorContains(t, err, want, text)
	}
	for argument, want := range map[string]string{"": "or a .http file", "POST": "or a .http file", "missing.http": "no such file", "/missing/a.http": "no such file"} {
		_, err := httpfile.Read(argument)
		require.ErrorContains(t, err, want, argument)
	}
}

func TestLimits(t *testing.T) {
	read := func(text string, included int) error {
		path := write(t, text)
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "big"), make([]byte, included), 0o600))
		_, err := httpfile.Read(path)
		return err
	}
	require.NoError(t, read("POST /x\n\n< big", 1<<20))
	require.ErrorContains(t, read("POST /x\n\n< big", 1<<20+1), "larger than the limit of 1 MiB")
	require.ErrorContains(t, read("POST /x\n\n"+strings.Repeat("< big\n", 17), 1<<20), "line 19: variables and included files add more")
	text := "@a = " + strings.Repeat("x", 1<<14) + "\nPOST /x\n\n" + strings.Repeat("{{a}}", 1<<10)
	require.NoError(t, read(text, 0))
	require.ErrorContains(t, read(text+"{{a}}", 0), "line 4: variables and included files add more than the limit of 16 MiB")
}
