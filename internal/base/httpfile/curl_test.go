package httpfile_test

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/testing/thorough"
)

const (
	formHeader = "|Content-Type: application/x-www-form-urlencoded|"
	multipart  = "|Content-Type: multipart/form-data; boundary=B|"
)

// curlCases holds commands with the summary of what curl sends for each. TestCurlCasesAgainstCurl checks them.
var curlCases = map[string]string{
	// Chrome
	"curl 'HOST/pay?a\\[0\\]=1' \\\n  -H 'content-type: text/plain' \\\n  -b 'a=1; b=2' \\\n" +
		"  --data-raw $'it\\'s\\u0021\\r\\n\\xe4\\101'": "" +
		"POST /pay?a[0]=1|Content-Type: text/plain|Cookie: a=1; b=2|it's!\r\n\xe4A",
	// Firefox and Safari
	"curl 'HOST/pay' --compressed -X POST -H 'Accept-Encoding: gzip' -H 'X-Empty;'":  "POST /pay|Accept-Encoding: gzip|X-Empty: |",
	"curl 'HOST/pay' \\\n-X 'PUT' \\\n-H 'Content-Length: 2' \\\n--data-binary '{}'": "PUT /pay" + formHeader + "{}",
	// Postman
	"curl -L --globoff 'HOST/pay?a[1-2]' \\\n--data-urlencode 'a=b c&d' \\\n--data-urlencode '=ä' --data-urlencode e@lines.txt": "" +
		"POST /pay?a[1-2]" + formHeader + "a=b+c%26d&%C3%A4&e=a%0Ab%0A",
	`curl --location --request PATCH 'HOST' --form 'a="b;\"c"' --form 'f=@"lines.txt"'`: "PATCH /" + multipart +
		"--B\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\nb;\"c\r\n" +
		"--B\r\nContent-Disposition: form-data; name=\"f\"; filename=\"lines.txt\"\r\nContent-Type: text/plain\r\n\r\na\nb\n\r\n--B--\r\n",

	"curl HOST -F 'a=<lines.txt;type=text/csv' --form-string 'b=@c;d'": "POST /" + multipart +
		"--B\r\nContent-Disposition: form-data; name=\"a\"\r\nContent-Type: text/csv\r\n\r\na\nb\n\r\n" +
		"--B\r\nContent-Disposition: form-data; name=\"b\"\r\n\r\n@c;d\r\n--B--\r\n",
	"curl HOST/pay # a comment":                                      "GET /pay|",
	`curl -sSkXDELETE --url HOST/a -u 'a b:c d' -o /dev/null -e ref`: "DELETE /a|Authorization: Basic YSBiOmMgZA==|Referer: ref|",
	`curl HOST --json "{\"a\": \"\$\n\"" --json }`: "" +
		`POST /|Accept: application/json|Content-Type: application/json|{"a": "$\n"}`,
	"curl HOST -d @lines.txt --data-binary @lines.txt --data-raw @c": "POST /" + formHeader + "ab&a\nb\n&@c",
	"curl -G 'HOST/a?b' -d c=1 --data-urlencode 'd=a b'":             "GET /a?b&c=1&d=a+b|",
	"curl HOST -d '' -H 'Content-Type:' --oauth2-bearer t":           "POST /|Authorization: Bearer t|",
	"curl -I HOST -b a=1 -b b=2":                                     "HEAD /|Cookie: a=1;b=2|",
}

var boundary = regexp.MustCompile(`-{24}\w{16,}`)

// summary leaves out what depends on the build of curl, or goes without saying.
func summary(r *http.Request) (string, error) {
	parts := []string{r.Method + " " + r.RequestURI}
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if value := strings.Join(r.Header[name], ","); name != "User-Agent" && name != "Content-Length" && value != "*/*" {
			parts = append(parts, name+": "+value)
		}
	}
	body, err := io.ReadAll(r.Body)
	text := strings.Join(append(parts, string(body)), "|")
	_, used, _ := strings.Cut(r.Header.Get("Content-Type"), "boundary=")
	if boundary.MatchString(used) {
		text = strings.ReplaceAll(text, used, "B")
	}
	return text, err
}

func inFolderWithLines(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("lines.txt", []byte("a\nb\n"), 0o600))
}

func requireSends(t *testing.T, command string, want ...string) {
	require.NoError(t, os.WriteFile("pasted.txt", []byte("# copied\r\n"+strings.ReplaceAll(command, "\n", "\r\n")+"\r\n"), 0o600))
	for _, argument := range []string{command, "pasted.txt"} {
		all, err := read(argument)
		require.NoError(t, err, command)
		for i, sent := range all {
			request, err := httpfile.ParseWire(sent)
			require.NoError(t, err, command)
			all[i], err = summary(request)
			require.NoError(t, err, command)
		}
		require.Equal(t, want, all, command)
	}
}

func TestCurl(t *testing.T) {
	inFolderWithLines(t)
	for command, want := range curlCases {
		requireSends(t, strings.Replace(command, "HOST", "http://localhost:8080", 1), want)
	}
	requireSends(t, "curl localhost/a -c jar ;\ncurl localhost/b\n  -b jar --compressed",
		"GET /a|", "GET /b|Accept-Encoding: deflate, gzip|")
}

func TestCurlCasesAgainstCurl(t *testing.T) {
	if err := exec.Command("bash", "-c", "curl --help all | grep -q -e --json").Run(); err != nil {
		require.False(t, thorough.On(), "a thorough test needs bash and curl 7.82: %v", err)
		t.Skip("needs bash and curl 7.82")
	}
	inFolderWithLines(t)
	got := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		text, err := summary(r)
		if err != nil {
			text = fmt.Sprint(err)
		}
		got <- text
	}))
	defer server.Close()
	for command, want := range curlCases {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", strings.Replace(command, "HOST", server.URL, 1))
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "CURL_HOME=."} // No proxy, and no .curlrc.
		output, err := cmd.CombinedOutput()
		require.NoError(t, err, string(output))
		require.Equal(t, want, <-got, command)
	}
}

// The commands have the quoting of Chrome's "Copy as cURL (cmd)", now and before version 120.
func TestCurlForCmd(t *testing.T) {
	inFolderWithLines(t)
	requireSends(t, "curl ^\"http://localhost/a?b=^%^20^&c^\" ^\n  --data-raw ^\"^{^\\^\"it's^\\^\":^\n\n1^}^\" &\ncurl ^\"localhost/b^\"",
		"POST /a?b=%20&c"+formHeader+"{\"it's\":\n1}", "GET /b|")
	requireSends(t, "curl \"http://localhost/a?b&c\" ^\n  --data-raw \"{\"\"a\"\":1}\"", "POST /a?b&c"+formHeader+`{"a":1}`)
}

func TestCurlThatIsRefused(t *testing.T) {
	for arguments, want := range map[string]string{
		"localhost -T file":             "the option -T is not understood",
		"localhost -sx proxy":           "the option -x is not understood",
		"localhost --digest -u a:b":     "the option --digest is not understood",
		"localhost -u a":                "want user:password",
		"localhost -b cookies.txt":      "a file of cookies is not read",
		"localhost -d @-":               "the standard input is not read",
		"localhost -d":                  "-d: want a value",
		"localhost -d a b":              "second URL",
		"localhost -d a -F b=c":         "-F goes with neither",
		"localhost -F 'a=b;headers=c'":  "want name=value",
		"localhost -H @headers":         "want a header",
		"localhost -A $'a\\r\\nB: c'":   "control character",
		`localhost -H "A: $TOKEN"`:      "needs a shell",
		"localhost `\n -d a":            "PowerShell",
		"localhost/?a&b":                "is shell syntax",
		"localhost | jq":                "is shell syntax",
		"localhost\nGET /a":             "follows a curl command",
		"localhost -d 'a":               "never closed",
		"localhost -d ‘a’":              "typographic quote",
		`localhost -d "{""a"":1}"`:      "a quote to cmd.exe",
		`^"localhost^" -d ^"a^\^\nb^"`:  "one backslash from two",
		"'localhost/[1-3]'":             "want --globoff",
		"'{{baseUrl}}/pay'":             "{{baseUrl}} is not defined",
		"ftp://localhost/a":             "want http or https",
		"-X POST":                       "there is no URL",
		"localhost --data-binary @none": "no such file",
	} {
		_, err := read("curl " + arguments)
		require.ErrorContains(t, err, want, arguments)
	}
}
