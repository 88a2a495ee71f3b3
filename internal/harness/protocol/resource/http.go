package resource

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/models"
)

// parseHTTP treats GET, HEAD and OPTIONS as reads and all other methods as
// writes. A resource that is called by its name has one object. On any other
// host each path is an object.
func (c *conn) parseHTTP() *call {
	if !bytes.Contains(c.partial, []byte("\r\n\r\n")) {
		return nil
	}
	tail := bytes.NewReader(c.partial)
	buffered := bufio.NewReader(tail)
	request, err := http.ReadRequest(buffered)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return c.fail("a malformed HTTP request (" + err.Error() + ")")
	} else if err != nil {
		return nil
	}
	body, err := io.ReadAll(request.Body)
	if err != nil { // The rest is still to come.
		return nil
	}
	c.partial = c.partial[len(c.partial)-tail.Len()-buffered.Buffered():]

	x := &call{
		text:           request.Method + " http://" + c.host + request.URL.Path,
		path:           request.URL.Path,
		method:         request.Method,
		idempotencyKey: request.Header.Get("Idempotency-Key"),
		readOnly:       request.Method == http.MethodGet || request.Method == http.MethodHead || request.Method == http.MethodOptions,
		format:         func(answer any) string { return httpResponse(request.Method, answer) },
		write: models.WriteRequest{
			Object:      c.host,
			Value:       string(body),
			IfMatch:     strings.Trim(request.Header.Get("If-Match"), `"`),
			IfNoneMatch: request.Header.Get("If-None-Match") == "*",
		},
	}
	if c.host != c.server.Name() {
		x.write.Object += request.URL.Path
	}
	if token := request.Header.Get("Fencing-Token"); token != "" {
		if x.write.Token, err = strconv.ParseInt(token, 10, 64); err != nil {
			return c.fail(fmt.Sprintf("the header Fencing-Token: %.40s (want a whole number)", token))
		}
	}
	return x
}

// fail breaks the connection because of something that is not simulated.
func (c *conn) fail(what string) *call {
	c.client.Log().AddUnsupported(what)
	c.partial, c.inbox.Err = nil, guest.ErrReset
	return nil
}

func httpResponse(method string, answer any) string {
	status, header, body := "200 OK", "", ""
	switch answer := answer.(type) {
	case models.Object:
		if body = answer.Value; answer.Version == 0 {
			status = "404 Not Found"
		}
		if answer.ETag != "" {
			header = fmt.Sprintf("ETag: %q\r\n", answer.ETag)
		}
	case models.Written:
		if body = answer.Why; !answer.OK {
			status = cmp.Or(answer.Why, "412 Precondition Failed")
		}
	default:
		status = "503 Service Unavailable"
	}
	head := fmt.Sprintf("HTTP/1.1 %s\r\n%sContent-Length: %d\r\n\r\n", status, header, len(body))
	if method == http.MethodHead {
		return head
	}
	return head + body
}
