package httpfile_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
)

const shopCollection = `{"collection": {
"auth": {"type": "bearer", "bearer": [{"key": "token", "value": "{{token}}"}]},
"variable": [{"key": "token", "value": "stale-1234"}, {"key": "n", "value": 1}, {"key": "id1", "value": "7"}],
"item": [
  {"request": {"method": "PUT", "header": [{"key": "Off", "value": "{{none}}", "disabled": true}],
    "url": {"host": ["{{base}}"], "path": ["orders", ":id"], "variable": [{"key": "id", "value": "{{id{{n}}}}"}],
      "query": [{"key": "a", "value": "b &c"}, {"key": "off", "disabled": true}]},
    "body": {"mode": "raw", "raw": "{\"a\": \"//\"}// {{none}}", "options": {"raw": {"language": "json"}}}}},
  {"request": {"url": "{{base}}/signed", "auth": {"type": "awsv4"}}},
  {"request": "https://status.example/up"},
  {"item": [
    {"request": {"method": "POST", "url": "{{base}}/register?u={{user}}"},
     "event": [{"listen": "prerequest", "script": {"exec": "pm.globals.set('user', 'u' + Date.now())"}}]},
    {"request": {"method": "POST", "url": "{{base}}/login?u={{user}}"},
     "event": [{"listen": "test", "script": {"exec": ["pm.environment.set('token', pm.response.json().token)"]}}]}]}]}}`

func TestPostmanRequestsWaitForALaterLogin(t *testing.T) {
	r := collect(t, httpfile.Reader{}, shopCollection)
	sent := converse(t, r, http.Header{}, `{"token": "new"}`)
	require.Equal(t, []string{"POST /register?u=u...000", "POST /login?u=u...000", "PUT /orders/7?a=b%20%26c"}, titlesOf(r))
	require.Contains(t, sent[1], strings.TrimPrefix(strings.Fields(sent[0])[1], "/register"))
	require.NotContains(t, sent[0]+sent[1], "Authorization")
	require.Equal(t, wire("PUT /orders/7?a=b%20%26c HTTP/1.1", "Authorization: Bearer new", "Content-Type: application/json",
		"Accept: */*", "Host: localhost", "Content-Length: 11", "", `{"a": "//"}`), sent[2])
	require.Len(t, r.Skipped, 2)
	require.Contains(t, r.Skipped[0].Reason, "awsv4")
	require.True(t, r.Skipped[1].Foreign)
	require.Equal(t, []string{"stale-1234"}, r.Secrets.Values())
}

func TestPostmanAuthAndBodies(t *testing.T) {
	for fields, want := range map[string]string{
		`"auth": {"type": "basic", "basic": {"username": "a b", "password": "c"}}`:         "Basic YSBiOmM=",
		`"auth": {"type": "apikey", "apikey": {"key": "k", "value": "v", "in": "query"}}`:  "/a?k=v ",
		`"auth": {"type": "oauth2", "oauth2": [{"key": "accessToken", "value": "t"}]}`:     "Bearer t",
		`"body": {"mode": "urlencoded", "urlencoded": [{"key": "a", "value": "+ "}]}`:      "\r\na=%2B%20",
		`"body": {"mode": "formdata", "formdata": [{"type": "file", "src": "body.json"}]}`: "\r\n\r\n[1]\r\n--",
		`"body": {"mode": "file", "file": {"src": "C:\\Users\\body.json"}}`:                "\r\n\r\n[1]",
		`"body": {"mode": "graphql", "graphql": {"query": "{a}", "variables": "{}"}}`:      `{"query":"{a}","variables":{}}`,
		`"body": {"mode": "raw", "raw": "a // b"}`:                                         "a // b",
	} {
		sent, err := read(write(t, `{"item": [{"request": {"method": "POST", "url": "localhost:81/a", `+fields+`}}]}`))
		require.NoError(t, err, fields)
		require.Contains(t, sent[0], want)
		require.Contains(t, sent[0], "Host: localhost\r\n")
	}
}

func TestPostmanVariablePrecedence(t *testing.T) {
	const environment = `{"values": [{"key": "v", "value": "environment"}, {"key": "v", "value": "off", "enabled": false}]}`
	collection := scripted("pm.globals.set('v', 'global')")
	require.Equal(t, "GET /old", titlesOf(collect(t, httpfile.Reader{}, collection))[1])
	require.Equal(t, "GET /environment", titlesOf(collect(t, httpfile.Reader{}, collection, environment))[1])
	require.Equal(t, "GET /given", titlesOf(collect(t, httpfile.Reader{Env: []string{"v=given"}}, environment, collection))[1])

	path := write(t, collection)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "dev.postman_environment.json"), []byte(environment), 0o600))
	all, notes, err := templates(path)
	require.NoError(t, err)
	require.Equal(t, "GET /environment", all[1].Title())
	require.Contains(t, notes, "dev.postman_environment.json")
}

// scripted returns a collection whose second request uses {{v}} after a test script.
func scripted(code string) string {
	return fmt.Sprintf(`{"variable": [{"key": "v", "value": "old"}], "item": [
		{"request": "/a", "event": [{"listen": "test", "script": {"exec": %q}}]}, {"request": "/{{v}}"}]}`,
		"var j = pm.response.json(), env = pm.environment;\n"+code)
}

func TestPostmanScriptsThatAreFollowed(t *testing.T) {
	for _, c := range [][2]string{
		{"A", "postman.setEnvironmentVariable('v', JSON.parse(responseBody)['a'])"},
		{"7", "const {list: [first]} = j; pm.test('', function () { if (j.list.length > 0) env.set('v', first?.id) })"},
		{"A", "if (pm.response.code === 201) { env.set('v', j.a) } else { env.set('v', j.b) }"},
		{"A", "if (!j.a) return; try { env.set('v', j.a) } catch (e) { console.log(e) }"},
		{"A", "tests['has'] = j.hasOwnProperty('a'); if (tests['has']) env.set('v', j.a)"},
		{"A", "save('v', j.a); function save(name, value) { env.set(name, value) }"},
		{"B", "env.set('v', j.none || j.other || j.b || '')"},
		{"B", "if (j.none) env.set('v', j.none); else if (j.b) env.set('v', j.b)"},
		{"A", "env.set('v', j.data ? j.data.a : j.a)"},
		{"old-A-H", "env.set('v', pm.variables.get('v') + `-${j.a}-` + pm.response.headers.get('X-H'))"},
		{"old", "// env.set('v', 1)\nj.list.forEach(x => pm.expect(x).to.be.ok); for (const x of j.list) env.set('other', x)"},
	} {
		r := collect(t, httpfile.Reader{}, scripted(c[1]))
		if assert.Empty(t, r.Skipped, c[1]) {
			sent := converse(t, r, http.Header{"X-H": {"H"}}, `{"a": "A", "b": "B", "list": [{"id": 7}]}`)
			assert.Contains(t, sent[1], "GET /"+c[0]+" ", c[1])
		}
	}
}

func TestPostmanScriptsAreNeverGuessed(t *testing.T) {
	for _, code := range []string{
		"env.set('v', j.a + 1)",
		"env.set('v', j.a.toLowerCase())",
		"env.set('v', j.list.length)",
		"env.set('v', j.list[j.list.length - 1].id)",
		"env.set('v', j.isAdmin ? j.a : j.b)",
		"env.set('v', j.isAdmin ? j.a : 'guest')",
		"env.set(j.name, 1)",
		"if (j.role === 'admin') env.set('v', j.a)",
		"if (j.list.length > 5) env.set('v', j.a)",
		"if (j.a) env.set('v', 'yes')",
		"if (j.a) env.set('v', j.a); if (j.b) env.set('v', j.b)",
		"let x = j.a; if (j.b) x = j.b; env.set('v', x)",
		"let x = 'a'; for (x of j.list) {} env.set('v', x)",
		"let x = 1; x++; env.set('v', x)",
		"j.list.forEach(x => env.set('v', x.id))",
		"j.list.sort(); env.set('v', j.list[0].id)",
		"j.a = 1; env.set('v', j.a)",
		"Object.assign(j, {a: 1}); env.set('v', j.a)",
		"switch (j.a) { case 1: env.set('v', j.a) }",
		"pm.sendRequest('/t', (e, r) => env.set('v', r.json().a))",
		"const d = new Date(); d.setDate(1); env.set('v', d.toISOString())",
		"(j.a ? env : pm.globals).set('v', j.a)",
		"eval(env.get('code'))",
		"helper(pm)",
		"function f() { f(); f() } f(); env.set('v', j.a)",
		"env.set('v', j.a",
	} {
		r := collect(t, httpfile.Reader{}, scripted(code))
		if assert.Len(t, r.Skipped, 1, code) {
			assert.Contains(t, r.Skipped[0].Reason, "cannot be followed: want --env v=VALUE", code)
		}
		require.Empty(t, collect(t, httpfile.Reader{Env: []string{"v=1"}}, scripted(code)).Skipped)
	}
}
