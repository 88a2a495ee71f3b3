package process

import (
	"errors"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

const (
	// WarmUp is the least time from listening to the first request. Many services connect to their servers only then.
	WarmUp = time.Second
	// thinkTime is the time from a response to the next request, and retryDelay that to a retry.
	thinkTime, retryDelay = time.Millisecond, time.Second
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
	// session has the number of the copy, as 2 for c2. A copy's second visitor has the next one.
	session httpfile.Session
	// exchanges holds its last attempt at each request so far, and sent the bytes of the latest.
	exchanges []*evidence.Exchange
	sent      string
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
		all.add(number)
		if h.program.Again > 0 {
			all.add(number + 1).delay = h.program.Again
		}
		for _, at := range h.program.Revisits {
			all.add(number + 1).notBefore = at
		}
	}
	all.unfinished = len(all.waiting)
	if h.program.Probe && all.unfinished > 0 {
		all.add(all.waiting[0].session.Caller).probing = true
	}
	return all
}

// add gives a visitor a random stream of its own, so that it changes none of the program's random values.
func (all *visitors) add(number int) *visitor {
	h := all.host
	random := h.p.World().Stream(h.Name() + "/visitor " + strconv.Itoa(len(all.waiting)))
	v := &visitor{visitors: all, session: httpfile.Session{Caller: number, Seed: random.Uint64()}}
	all.waiting = append(all.waiting, v)
	return v
}

// clock is the callers' wall clock, which no fault changes.
func (all *visitors) clock() time.Time {
	return time.Unix(0, int64(protocol.Epoch+all.host.p.World().Now()))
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

// prepare fills in the next request. A retry has the same bytes, as it must if there is an idempotency key.
func (v *visitor) prepare(t httpfile.Template) (request *http.Request, err error) {
	if !v.retrying {
		v.sent, err = v.session.Prepare(t, v.clock())
		if err != nil {
			return nil, err
		}
	}
	return httpfile.ParseWire(v.sent)
}

func (v *visitor) send() {
	h, template := v.host, httpfile.ParseTemplate(v.host.program.Requests[v.next])
	request, err := v.prepare(template)
	if missing, ok := errors.AsType[*httpfile.MissingError](err); ok && missing.Position >= 0 && missing.Position < len(v.exchanges) {
		v.exchanges[missing.Position].Lacks = missing.Problem
		v.unfinished-- // A client that gets no token gives up.
		return
	}
	if err != nil {
		h.Unsupported("a malformed request (" + err.Error() + ")")
		return
	}
	text := v.sent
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
	x := &exchange{visitor: v, template: template, request: request, inbox: protocol.Inbox{Data: []byte(text)}}
	x.Exchange = &evidence.Exchange{
		Client: h.Name(), Position: v.next, Text: request.Method + " " + request.RequestURI, Retry: v.retrying, Sent: h.now(),
		Login: template.Login,
	}
	v.exchanges = append(v.exchanges[:v.next], x.Exchange)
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
