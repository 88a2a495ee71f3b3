package process

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
)

const (
	// WarmUp is the least time from listening to the first request. Many services connect to their servers only then.
	WarmUp = time.Second
	// thinkTime is the time from a response to the next request, and retryDelay that to a retry.
	thinkTime, retryDelay = time.Millisecond, time.Second
	// maxBody is how much of a response the evidence keeps.
	maxBody = 200
)

// visitors are the HTTP clients of one process. Each sends [Options.Requests] in order, every
// request on a new connection and after the response to the one before.
type visitors struct {
	host *host
	// unfinished counts those that have yet to get their last response.
	unfinished int
	// open counts the requests that are yet to be answered.
	open int
	// waiting holds those whose next request finds no listener.
	waiting []*visitor
}

type visitor struct {
	*visitors
	// number is that of the copy, as 2 for c2. A copy's second visitor has the next one.
	number int
	// delay is how much later than the first visitor it comes.
	delay time.Duration
	// notBefore is the earliest time of the run at which it comes.
	notBefore time.Duration
	// next is the position of the request to send, and retrying reports that it has failed once.
	next     int
	retrying bool
	// probing means that its only request is that of [Options.Probe].
	probing bool
}

func newVisitors(h *host) *visitors {
	all := &visitors{host: h}
	if len(h.program.Requests) > 0 {
		number, err := strconv.Atoi(strings.TrimPrefix(h.hostname, "c"))
		if err != nil { // A scenario file may name its clients freely.
			number = len(h.log.Processes) + 1
		}
		all.waiting = append(all.waiting, &visitor{visitors: all, number: number})
		if h.program.Again > 0 {
			all.waiting = append(all.waiting, &visitor{visitors: all, number: number + 1, delay: h.program.Again})
		}
		for _, at := range h.program.Revisits {
			all.waiting = append(all.waiting, &visitor{visitors: all, number: number + 1, notBefore: at})
		}
	}
	all.unfinished = len(all.waiting)
	if h.program.Probe && all.unfinished > 0 {
		all.waiting = append(all.waiting, &visitor{visitors: all, number: all.waiting[0].number, probing: true})
	}
	return all
}

func (all *visitors) noteListener() {
	for _, v := range all.waiting {
		if v.probing {
			all.host.after(WarmUp/2, v.send)
		} else {
			all.host.after(max(WarmUp, all.host.untilDue(OnRequest), v.notBefore-all.host.p.World().Now())+v.delay, v.send)
		}
	}
	all.waiting = nil
}

func (v *visitor) send() {
	h, text := v.host, httpfile.From(v.host.program.Requests[v.next], v.number)
	request, err := http.ReadRequest(bufio.NewReader(strings.NewReader(text)))
	if err != nil {
		h.Unsupported("a malformed request (" + err.Error() + ")")
		return
	}
	if v.probing {
		text = "OPTIONS " + request.RequestURI + " HTTP/1.1\r\nHost: " + request.Host + "\r\n\r\n"
		request.Method = http.MethodOptions
	}
	name := h.program.Listener
	if _, port, err := net.SplitHostPort(request.Host); err == nil {
		name = port
	}
	l := h.listenerAt(name)
	if l == nil {
		v.waiting = append(v.waiting, v)
		return
	}
	x := &exchange{visitor: v, request: request, inbox: protocol.Inbox{Data: []byte(text)}, Exchange: &evidence.Exchange{
		Client: h.Name(), Position: v.next, Text: request.Method + " " + request.RequestURI, Retry: v.retrying, Sent: h.now(),
	}}
	v.open++
	l.backlog = append(l.backlog, x)
	if v.probing {
		h.record.Probe = x.Exchange
	} else {
		h.log.Exchanges, h.record.Visited = append(h.log.Exchanges, x.Exchange), true
	}
}

// proceed goes on after an exchange has ended.
func (v *visitor) proceed(failed bool) {
	v.open--
	if v.probing {
		return
	}
	v.host.noteWork()
	if v.retrying = failed && v.host.program.Retry && !v.retrying; v.retrying {
		v.host.after(retryDelay, v.send)
	} else if v.next++; v.next < len(v.host.program.Requests) {
		v.host.after(thinkTime, v.send)
	} else {
		v.unfinished--
	}
}

// exchange is the connection of one request, as the program sees it.
type exchange struct {
	*evidence.Exchange
	visitor *visitor
	request *http.Request
	inbox   protocol.Inbox
	// written is the response so far.
	written []byte
	over    bool
}

func (x *exchange) IsVisit()                          {}
func (x *exchange) Readable() bool                    { return x.inbox.Ready() }
func (x *exchange) Read(buffer []byte) (int, error)   { return x.inbox.Read(buffer) }
func (x *exchange) SetOption(guest.SocketOption, int) {}
func (x *exchange) Close()                            { x.end() }

func (x *exchange) Write(data []byte, _ guest.Caller) error {
	if x.over {
		return nil
	}
	x.written = append(x.written, data...)
	if x.parse() {
		x.end()
	}
	return nil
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
	body, err := io.ReadAll(response.Body)
	x.Body = string(body[:min(len(body), maxBody)])
	endsAtClose := response.ContentLength < 0 && !slices.Contains(response.TransferEncoding, "chunked") && response.Body != http.NoBody
	return err == nil && !endsAtClose
}

func (x *exchange) end() {
	if x.over {
		return
	}
	h := x.visitor.host
	x.over, x.Answered = true, cmp.Or(x.Answered, h.now())
	h.after(thinkTime/2, func() { x.inbox.Err = io.EOF })
	x.visitor.proceed(x.Failed())
}
