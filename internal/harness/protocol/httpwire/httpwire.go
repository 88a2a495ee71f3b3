// Package httpwire is the server's side of HTTP/1.1, for the protocols that are built on it.
package httpwire

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"locksim/internal/harness/guest"
)

// Continue asks a client for the body that it holds back (RFC 9110, 10.1.1).
const Continue = "HTTP/1.1 100 Continue\r\n\r\n"

// Request is a complete request.
type Request struct {
	*http.Request
	Content []byte
	// Caller wrote its first byte.
	Caller guest.Caller
}

// Reader splits the bytes of a connection into requests.
type Reader struct {
	partial        []byte
	first, latest  guest.Caller
	waits, invited bool
}

// Add takes in what the program has written.
func (r *Reader) Add(data []byte, from guest.Caller) {
	if len(r.partial) == 0 {
		r.first = from
	}
	r.partial, r.latest = append(r.partial, data...), from
}

// Next returns the next request, or nil if the rest of it is still to come.
func (r *Reader) Next() (*Request, error) {
	if !bytes.Contains(r.partial, []byte("\r\n\r\n")) {
		return nil, nil
	}
	tail := bytes.NewReader(r.partial)
	buffered := bufio.NewReader(tail)
	head, err := http.ReadRequest(buffered)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, nil
	} else if err != nil {
		r.partial = nil
		return nil, err
	}
	content, err := io.ReadAll(head.Body)
	if err != nil {
		r.waits = strings.EqualFold(head.Header.Get("Expect"), "100-continue")
		return nil, nil
	}
	request := &Request{head, content, r.first}
	*r = Reader{partial: r.partial[len(r.partial)-tail.Len()-buffered.Buffered():], first: r.latest, latest: r.latest}
	return request, nil
}

// IsEmpty reports whether Next has returned all that was added.
func (r *Reader) IsEmpty() bool { return len(r.partial) == 0 }

// NeedsContinue reports, once for each request, that the client waits for [Continue].
func (r *Reader) NeedsContinue() bool {
	needs := r.waits && !r.invited
	r.invited = r.waits
	return needs
}

// Response returns the bytes of the response to a request. Header may be nil.
func Response(to *http.Request, status int, header http.Header, body string) string {
	text := fmt.Sprintf("HTTP/1.1 %d %s\r\n", status, http.StatusText(status))
	lines := http.Header{}
	maps.Copy(lines, header)
	if to.Close {
		lines.Set("Connection", "close")
	}
	for _, name := range slices.Sorted(maps.Keys(lines)) {
		text += name + ": " + strings.Join(lines[name], ",") + "\r\n"
	}
	if status != http.StatusNoContent && status != http.StatusNotModified {
		text += fmt.Sprintf("Content-Length: %d\r\n", len(body))
	}
	if to.Method == http.MethodHead {
		body = ""
	}
	return text + "\r\n" + body
}
