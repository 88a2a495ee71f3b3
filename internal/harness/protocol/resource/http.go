package resource

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/guest"
	"locksim/models"
	"locksim/models/resource"
)

// parseHTTP treats GET, HEAD and OPTIONS as reads and all other methods as
// writes. A resource that is called by its name has one object. On any other
// host each path is an object.
func (c *conn) parseHTTP() *call {
	request, body := c.nextRequest()
	if request == nil {
		return nil
	}
	x := &call{
		http:           request,
		text:           request.Method + " http://" + c.host + request.URL.Path,
		idempotencyKey: idempotencyKey(request.Header),
		readOnly:       request.Method == http.MethodGet || request.Method == http.MethodHead || request.Method == http.MethodOptions,
		api:            opaqueAPI(request, body),
		closes:         request.Close,
		write: models.WriteRequest{
			Object:      c.objectOf(request),
			Value:       string(body),
			IfMatch:     strings.Trim(request.Header.Get("If-Match"), `"`),
			IfNoneMatch: request.Header.Get("If-None-Match") == anyVersion,
			Delete:      request.Method == http.MethodDelete,
		},
	}
	x.format = x.httpResponse
	if token := request.Header.Get("Fencing-Token"); token != "" {
		var err error
		if x.write.Token, err = strconv.ParseInt(token, 10, 64); err != nil {
			return c.fail(fmt.Sprintf("the header Fencing-Token: %.40s (want a whole number)", token))
		}
	}
	if isForS3(request) {
		return c.adaptToS3(x)
	}
	return x
}

// nextRequest takes the next complete request from partial, or returns nil.
func (c *conn) nextRequest() (*http.Request, []byte) {
	if !bytes.Contains(c.partial, []byte("\r\n\r\n")) {
		return nil, nil
	}
	tail := bytes.NewReader(c.partial)
	buffered := bufio.NewReader(tail)
	request, err := http.ReadRequest(buffered)
	if err != nil {
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			c.fail("a malformed HTTP request (" + err.Error() + ")")
		}
		return nil, nil
	}
	body, err := io.ReadAll(request.Body)
	if err != nil { // The rest is still to come, and the client may wait until it is asked for (RFC 9110, 10.1.1).
		if strings.EqualFold(request.Header.Get("Expect"), "100-continue") && !c.continued && len(c.pending) == 0 {
			c.continued, c.inbox.Data = true, append(c.inbox.Data, "HTTP/1.1 100 Continue\r\n\r\n"...)
		}
		return nil, nil
	}
	c.continued, c.partial = false, c.partial[len(c.partial)-tail.Len()-buffered.Buffered():]
	return request, body
}

// fail breaks the connection because of something that is not simulated.
func (c *conn) fail(what string) *call {
	c.client.Log().AddUnsupported(what)
	c.partial, c.inbox.Err = nil, guest.ErrReset
	return nil
}

// idempotencyKey returns what lets the receiver drop a repeat of a request, or "". Most APIs have the word in the
// name of their header. The other two are those of PayPal, and of OASIS's Repeatable Requests.
func idempotencyKey(header http.Header) string {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if strings.Contains(strings.ToLower(name), "idempoten") {
			return header.Get(name)
		}
	}
	return cmp.Or(header.Get("PayPal-Request-Id"), header.Get("Repeatability-Request-Id"))
}

// httpResponse is the format of an HTTP request.
func (x *call) httpResponse(answer any) string {
	status, header, body := http.StatusServiceUnavailable, http.Header{}, ""
	switch answer := answer.(type) {
	case models.Object:
		status = x.readStatus(answer)
		if status == http.StatusOK || status == http.StatusNotModified {
			maps.Copy(header, x.metadata)
			header["ETag"] = []string{strconv.Quote(resource.Tag(answer.Value))}
		}
		if status == http.StatusOK {
			body = answer.Value
		}
	case models.Written:
		status = x.writeStatus(answer)
		if status == http.StatusOK {
			header["ETag"] = []string{strconv.Quote(resource.Tag(x.write.Value))}
		}
	case refusal:
		status = answer.status
	}
	if isForS3(x.http) && status >= http.StatusBadRequest {
		header.Set("Content-Type", "application/xml")
		body = s3Error(status)
	}
	if x.closes {
		header.Set("Connection", "close")
	}
	response := fmt.Sprintf("HTTP/1.1 %d %s\r\n", status, http.StatusText(status))
	for _, name := range slices.Sorted(maps.Keys(header)) {
		response += name + ": " + strings.Join(header[name], ",") + "\r\n"
	}
	if status != http.StatusNoContent && status != http.StatusNotModified {
		response += "Content-Length: " + strconv.Itoa(len(body)) + "\r\n"
	}
	if x.http.Method == http.MethodHead {
		body = ""
	}
	return response + "\r\n" + body
}

// refusal is the answer to a request that does not reach the store.
type refusal struct{ status int }

// readStatus applies the conditions of a read, in the order of RFC 9110, 13.2.2.
func (x *call) readStatus(o models.Object) int {
	matches := func(name string) bool {
		return slices.ContainsFunc(strings.Split(x.http.Header.Get(name), ","), func(tag string) bool {
			tag = strings.Trim(tag, `" `)
			return tag == anyVersion || tag == resource.Tag(o.Value)
		})
	}
	switch {
	case !o.Exists():
		return http.StatusNotFound
	case x.write.IfMatch != "" && !matches("If-Match"):
		return http.StatusPreconditionFailed
	case matches("If-None-Match"):
		return http.StatusNotModified
	}
	return http.StatusOK
}

func (x *call) writeStatus(w models.Written) int {
	switch {
	case w.OK && x.write.Delete:
		return http.StatusNoContent
	case w.OK:
		return http.StatusOK
	case strings.HasPrefix(w.Why, strconv.Itoa(http.StatusNotFound)):
		return http.StatusNotFound
	}
	return http.StatusPreconditionFailed
}
