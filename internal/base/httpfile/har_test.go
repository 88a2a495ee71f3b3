package httpfile_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
)

// entry takes a request and a response, each as a first line, headers, an empty line and a body. The response begins with its type.
func entry(request, response string) string {
	split := func(text string) (first, headers, body string) {
		head, body, _ := strings.Cut(text, "\n\n")
		lines := strings.Split(head, "\n")
		for i, line := range lines[1:] {
			name, value, _ := strings.Cut(line, ": ")
			lines[i+1] = fmt.Sprintf(`{"name": %q, "value": %q}`, name, value)
		}
		return lines[0], strings.Join(lines[1:], ","), body
	}
	line, headers, body := split(request)
	method, url, _ := strings.Cut(strings.Replace(line, " /", " http://localhost:8000/", 1), " ")
	kind, responseHeaders, content := split(response)
	return fmt.Sprintf(`{"request": {"method": %q, "url": %q, "headers": [%s], "postData": {"text": %q}},
		"response": {"headers": [%s], "content": {"mimeType": %q, "encoding": "base64", "text": %q}}}`,
		method, url, headers, body, responseHeaders, kind, base64.StdEncoding.EncodeToString([]byte(content)))
}

func recording(entries ...string) string {
	return `{"log": {"entries": [` + strings.Join(entries, ",") + `]}}`
}

var shopRecording = recording(
	entry("GET http://localhost:5173/", "text/html"),
	entry("GET /logo", "image/png"),
	entry("GET data:text/plain,a", ""),
	entry("POST https://analytics.example/a", ""), entry("POST https://analytics.example/b", ""),
	entry("OPTIONS /login\nAccess-Control-Request-Method: POST", ""),
	entry("POST /login\n\n"+`{"password": "hunter22"}`, "\nSet-Cookie: XSRF=abc123def%3D; Path=/\n\n"+`{"token": "0ld70ken99"}`),
	entry("POST /orders\n\n"+`{"productId": 1}`, "\nLocation: /invoices/1/view\n\n"+`{"data": {"id": 1, "productId": 1}}`),
	entry("GET /products/1?page=1\n:path: /\nIf-None-Match: a\nAccept-Encoding: br", ""),
	entry("GET /products/1?page=1", ""),
	entry("PUT /orders/1?invoice_id=1\nAuthorization: Bearer 0ld70ken99\nX-XSRF: abc123def=\nOrigin: http://localhost:8000\n\n"+
		` {"count": 1, "a": [{"orderId": "1"}], "id": 1}`, ""),
)

func TestRecordedValuesBecomeThoseOfTheTest(t *testing.T) {
	r := collect(t, httpfile.Reader{}, shopRecording)
	sent := converse(t, r, http.Header{"Set-Cookie": {"XSRF=x%3D"}, "Location": {"http://localhost/invoices/9/view"}},
		`{"token": "new", "data": {"id": 5, "productId": 6}}`)
	require.Equal(t, []string{
		wire("GET /products/1?page=1 HTTP/1.1", "Host: localhost", "Cookie: XSRF=x%3D", "", ""),
		wire("PUT /orders/5?invoice_id=9 HTTP/1.1", "Authorization: Bearer new", "X-XSRF: x=", "Origin: http://localhost", "Host: localhost",
			"Content-Length: 47", "Cookie: XSRF=x%3D", "", ` {"count": 1, "a": [{"orderId": "5"}], "id": 5}`),
	}, sent[2:])
	require.Len(t, r.Skipped, 6)
	for _, skipped := range r.Skipped {
		require.True(t, skipped.Foreign, skipped)
	}
	require.Subset(t, r.Secrets.Values(), []string{"hunter22", "0ld70ken99"})
}

func TestRecordedFormGetsANewToken(t *testing.T) {
	const page = `<input type="hidden" name="_csrf" value="%s">`
	r := collect(t, httpfile.Reader{}, recording(entry("GET /form", "text/html\n\n"+fmt.Sprintf(page, "a1+b2/c3d4")),
		`{"request": {"method": "POST", "url": "http://127.0.0.1:8000/pay", "postData": {"params": [{"name": "_csrf", "value": "a1+b2/c3d4"}]}}}`,
		entry("POST /upload\nContent-Length: 5", "")))
	require.Contains(t, converse(t, r, http.Header{}, fmt.Sprintf(page, "n+w"))[1], "\r\n_csrf=n%2Bw")
	require.Equal(t, []httpfile.Skipped{{Request: "POST /upload", Reason: "the recording lacks its body, or a file in it"}}, r.Skipped)
}

func TestCutResponseGetsANote(t *testing.T) {
	notes := func(body string) string {
		return fmt.Sprint(collect(t, httpfile.Reader{}, recording(entry("POST /a", "application/json\n\n"+body))).Notes)
	}
	require.Contains(t, notes(`{"id"`), "not recorded whole")
	require.NotContains(t, notes(`{"id": 1}`), "not recorded whole")
}

func TestServiceIsOnTheSiteOfThePage(t *testing.T) {
	text := recording(entry("GET https://www.shop.example/", "text/html"), entry("GET https://api.shop.example/orders", ""),
		entry("POST https://analytics.example/a", ""), entry("POST https://analytics.example/b", ""))
	r := collect(t, httpfile.Reader{}, text)
	require.Equal(t, []string{"GET /orders"}, titlesOf(r))
	require.Contains(t, r.Notes[0], "api.shop.example is taken for the service")
	require.Equal(t, []string{"POST /a", "POST /b"}, titlesOf(collect(t, httpfile.Reader{Hosts: []string{"analytics.example"}}, text)))
}
