package httpfile_test

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
)

const loginBody = `{"token": "a+b c", "user": {"ids": [9007199254740993], "x.y": true}, "none": null}`

// after returns the last request of a file, once the first has got a response.
func after(t *testing.T, text string, response httpfile.Response, delay time.Duration) (string, error) {
	all, _, err := templates(write(t, text))
	if err != nil {
		return "", err
	}
	var s httpfile.Session
	s.Receive(0, all[0], "/api/login", response, noon)
	return s.Prepare(all[len(all)-1], noon.Add(delay))
}

func TestValuesFromAResponse(t *testing.T) {
	response := httpfile.Response{Header: http.Header{"Location": {"http://c1:80/orders/7"}}, Body: []byte(loginBody)}
	for request, want := range map[string]string{
		"GET /\nA: {{token}}":                                                  "A: a+b c\r\n",
		"GET /{{login.response.body.token}}":                                   "GET /a+b%20c ",
		"GET /{{login.response.body.$.user.ids[0]}}":                           "GET /9007199254740993 ",
		"GET /{{login.response.body.$.user['x.y']}}":                           "GET /true ",
		"GET {{login.response.headers.location}}/pay":                          "GET /orders/7/pay ",
		"POST /\n\n{{login.response.body.*}}":                                  "Content-Length: 82\r\n\r\n" + loginBody,
		"POST /\n\nt={{token}}":                                                "Content-Length: 11\r\n\r\nt=a%2Bb%20c",
		"curl localhost -H \"A: {{token}}\" -G --data-urlencode 't={{token}}'": "GET /?t=a%2Bb%20c HTTP/1.1\r\nA: a+b c\r\n",
	} {
		got, err := after(t, "@token = {{login.response.body.$.token}}\n# @name login\nPOST /a\n###\n"+request, response, 0)
		require.NoError(t, err, request)
		require.Contains(t, got, want, request)
	}
	for path, want := range map[string]string{"body.$.none": "has no JSON value $.none", "headers.ETag": "has no header ETag"} {
		_, err := after(t, "# @name a\nGET /\n###\nGET /{{a.response."+path+"}}", response, 0)
		require.Equal(t, &httpfile.MissingError{Problem: want}, err)
	}
}

func TestCompressedResponse(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(loginBody))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	const text = "# @name a\nGET /\n###\nGET /\nA: {{a.response.body.token}}"
	got, err := after(t, text, httpfile.Response{Header: http.Header{"Content-Encoding": {"gzip"}}, Body: packed.Bytes()}, 0)
	require.NoError(t, err)
	require.Contains(t, got, "A: a+b c\r\n")
	_, err = after(t, text, httpfile.Response{Header: http.Header{"Content-Encoding": {"br"}}}, 0)
	require.ErrorContains(t, err, "remove the Accept-Encoding header")
}

func TestHandlers(t *testing.T) {
	use := func(script string) (string, error) {
		response := httpfile.Response{Header: http.Header{"Etag": {"7"}}, Body: []byte(loginBody)}
		return after(t, "POST /a\n\n> {%\n"+script+"\n%}\n\n###\nGET /\nA: {{t}}", response, 0)
	}
	for script, want := range map[string]string{
		`client.global.set("t", response.body.token); // client.global.set("t", 1)`:                      "a+b c",
		`client.global.set('t', "Bearer " + response.body["token"])`:                                     "Bearer a+b c",
		`client.global.set("t", response.headers.valueOf("ETag"))`:                                       "7",
		"const b = JSON.parse(response.body)\nlet id = b?.user.ids[0];\nclient.global.set(\"t\", id)":    "9007199254740993",
		`if (response.status === 200) { client.global.set("t", jsonPath(response.body, "$.token")) }`:    "a+b c",
		`client.global.set("u", Date.now()); client.test("a", () => { client.global.set("t", "b"); }); `: "b",
	} {
		got, err := use(script)
		require.NoError(t, err, script)
		require.Contains(t, got, "A: "+want+"\r\n", script)
	}
	for _, script := range []string{
		`client.global.set("t", response.body.token.split(" ")[1])`,
		`client.global.set("t", response.body.user.ids[0] + 1)`,
		`client.global.set("t", response.body.user.ids.length)`,
		"client.global.set(\"t\", `Bearer ${response.body.token}`)",
		`let a = response.body.token; a += "x"; client.global.set("t", a)`,
		`let a = response.body.token || "x"; client.global.set("t", a)`,
		`let a = b; let b = a; client.global.set("t", a)`,
		`if (x) client.global.set("t", response.body.a); else client.global.set("t", response.body.b)`,
		`if (x) client.global.set("t", "a")`,
		`client.global.set("t", "a"); client.global.set(name, "b")`,
		`client.global.set("t", "a"); client.global.clear("t");`,
		`client.global.set("t", "a"); client.global.clear("t")`,
	} {
		_, err := use(script)
		require.ErrorContains(t, err, "line 9: {{t}} may be set by the script in line 3", script)
	}
}

// The rules are those of RFC 6265, sections 5.1.4, 5.3 and 5.4.
func TestCookies(t *testing.T) {
	response := httpfile.Response{Header: http.Header{"Set-Cookie": {
		"sid=old; Path=/", `sid="n,w"; Path=/; Secure; Domain=example.com`, "api=1", "short=1; Path=/; Max-Age=5",
		"dated=1; Path=/; Expires=Thu, 01 Jan 2026 12:00:09 GMT", "gone=; Path=/; Max-Age=0",
	}}}
	for _, c := range []struct {
		request string
		delay   time.Duration
		want    string
	}{
		{"GET /api/pay?a", 0, `api=1; sid="n,w"; short=1; dated=1`},
		{"GET /apiary", 5 * time.Second, `sid="n,w"; dated=1`},
		{"GET /\nCookie: sid=pasted; theme=dark; gone=1", 9 * time.Second, `theme=dark; sid="n,w"`},
		{"# @no-cookie-jar\nGET /", 0, ""},
	} {
		got, err := after(t, "POST /api/login\n###\n"+c.request, response, c.delay)
		require.NoError(t, err)
		request, err := httpfile.ParseWire(got)
		require.NoError(t, err)
		require.Equal(t, c.want, strings.Join(request.Header.Values("Cookie"), "|"), c.request)
	}
}

func TestRandomValuesFollowTheSeed(t *testing.T) {
	all, _, err := templates(write(t, "@id = {{$guid}}\nPOST /\n\n{{id}} {{id}} {{$uuid}} {{$random.uuid}} "+
		"{{$randomInt}} {{$randomInt 7 8}} {{$random.integer(-2, -1)}} {{$random.hexadecimal(4)}}"))
	require.NoError(t, err)
	draw := func(seed uint64) []string {
		sent, err := (&httpfile.Session{Seed: seed}).Prepare(all[0], noon)
		require.NoError(t, err)
		require.Regexp(t, `^([0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12} ){4}\d{1,3} 7 -2 [0-9a-f]{4}$`,
			bodyOf(sent))
		return strings.Fields(bodyOf(sent))
	}
	values := draw(1)
	require.Equal(t, values, draw(1))
	require.Equal(t, values[0], values[1])
	require.NotContains(t, []string{values[2], values[3], draw(2)[0]}, values[0])
}

func TestLoginsAreMarked(t *testing.T) {
	all, _, err := templates("POST /api/sign-in", write(t, "# @name a\nPOST /a\n###\n# @name b\nPOST /b"),
		"POST /c/{{b.response.body.id}}\nAuthorization: {{a.response.body.*}}", "POST /login")
	require.NoError(t, err)
	var logins []bool
	for _, template := range all {
		logins = append(logins, template.Login)
	}
	require.Equal(t, []bool{true, true, false, false, false}, logins)
}

func TestRequestOfAnEarlierReleaseIsSentAsItWas(t *testing.T) {
	saved := httpfile.ParseTemplate(wire("POST / HTTP/1.1", "Authorization: Basic a b", "Content-Length: 9", "", "{{$uuid:1}}{{$caller}}"))
	s := httpfile.Session{Caller: 2}
	s.Receive(0, saved, "/", httpfile.Response{Header: http.Header{"Set-Cookie": {"a=1"}}}, noon)
	got, err := s.Prepare(saved, noon)
	require.NoError(t, err)
	require.Equal(t, wire("POST / HTTP/1.1", "Authorization: Basic a b", "Content-Length: 12", "", "{{$uuid:1}}2"), got)
}
