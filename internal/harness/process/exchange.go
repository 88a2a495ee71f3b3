package process

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
)

// maxBody is how much of a response the evidence keeps.
const maxBody = 200

// exchange is the connection of one request, as the program sees it.
type exchange struct {
	*evidence.Exchange
	visitor  *visitor
	server   *host
	template httpfile.Template
	request  *http.Request
	inbox    protocol.Inbox
	// written is the response so far, and response what of it has been parsed.
	written  []byte
	response httpfile.Response
	over     bool
}

func (x *exchange) Readable() bool                    { return x.inbox.Ready() }
func (x *exchange) Read(buffer []byte) (int, error)   { return x.inbox.Read(buffer) }
func (x *exchange) SetOption(guest.SocketOption, int) {}
func (x *exchange) Close()                            { x.end() }

// OnlyDisplays implements [guest.Visit].
func (x *exchange) OnlyDisplays(data []byte) bool {
	if x.visitor.probing || x.isLast() {
		return true
	}
	return !x.template.Used && !(x.template.Cookies && bytes.Contains(bytes.ToLower(data), []byte("set-cookie:")))
}

func (x *exchange) isLast() bool {
	o := &x.visitor.host.program.Options
	return x.Position == len(o.Requests)-1 && !o.Prepares()
}

// mayBeLogin reports whether a cookie makes a request a login. Many services set one with every response, so it
// has to come before the work: no other request is the login, and a later one is meant to change something.
func (x *exchange) mayBeLogin() bool {
	changes := func(title string) bool {
		return !strings.HasPrefix(title, "GET ") && !strings.HasPrefix(title, "HEAD ")
	}
	v := x.visitor
	for position, earlier := range v.exchanges {
		if position < x.Position && earlier.Login && changes(earlier.Text) {
			return false
		}
	}
	return slices.ContainsFunc(v.turns, func(later Turn) bool {
		return later.Position > x.Position && changes(httpfile.ParseTemplate(v.host.program.Requests[later.Position]).Wire)
	})
}

func (x *exchange) Write(data []byte, from guest.Caller) error {
	if x.over {
		return nil
	}
	if len(x.written) == 0 {
		x.Responder = from
	}
	x.written = append(x.written, data...)
	x.HTTP2 = beginsHTTP2(x.written)
	hasBegun := x.Answered.Happened()
	if x.HTTP2 || x.parse() {
		if hasBegun { // A middleware may hold back the last byte until it has saved the session.
			x.Answered = x.visitor.host.now()
		}
		x.end()
	}
	return nil
}

// beginsHTTP2 recognizes the header of the SETTINGS frame with which a server opens (RFC 9113, 3.4), or of a GOAWAY.
func beginsHTTP2(data []byte) bool {
	const headerSize, settings, goAway = 9, 4, 7
	return len(data) >= headerSize && data[0] == 0 && (data[3] == settings || data[3] == goAway) && string(data[5:9]) == "\x00\x00\x00\x00"
}

// parse notes what has arrived, and reports whether the client has no more to wait for.
func (x *exchange) parse() (complete bool) {
	reader := bufio.NewReader(bytes.NewReader(x.written))
	response, err := http.ReadResponse(reader, x.request)
	for err == nil && response.StatusCode < http.StatusOK && response.StatusCode != http.StatusSwitchingProtocols {
		response, err = http.ReadResponse(reader, x.request)
	}
	if err != nil {
		return !errors.Is(err, io.ErrUnexpectedEOF) && bytes.HasSuffix(x.written, []byte("\n"))
	}
	x.Status, x.Answered = response.StatusCode, cmp.Or(x.Answered, x.visitor.host.now())
	if x.Status >= http.StatusMultipleChoices && x.Status < http.StatusBadRequest {
		x.Location = response.Header.Get("Location")
	}
	x.GRPC = strings.HasPrefix(response.Header.Get("Content-Type"), "application/grpc") &&
		!strings.HasPrefix(x.request.Header.Get("Content-Type"), "application/grpc") // gRPC-Web works over HTTP/1.1.
	body, err := io.ReadAll(response.Body)
	x.Body, x.response = string(body[:min(len(body), maxBody)]), httpfile.Response{Header: response.Header, Body: body}
	x.Content, x.Header = body, response.Header
	endsAtClose := response.ContentLength < 0 && !slices.Contains(response.TransferEncoding, "chunked") && response.Body != http.NoBody
	return err == nil && !endsAtClose
}

func (x *exchange) end() {
	if x.over {
		return
	}
	v, h := x.visitor, x.server
	x.over, x.Answered = true, cmp.Or(x.Answered, h.now())
	h.after(thinkTime/2, func() { x.inbox.Err = io.EOF })
	x.Cookies = v.session.Receive(x.Position, x.template, x.request.URL.EscapedPath(), x.response, v.clock())
	if len(x.Cookies) > 0 && x.mayBeLogin() {
		x.Login = true
	}
	x.shareCreation()
	v.proceed(h, x.Failed())
}
