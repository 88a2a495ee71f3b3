package evidence

import (
	"net/http"
	"slices"
	"strconv"

	"locksim/internal/harness/guest"
)

// Exchange is an HTTP request that the test has sent to a program, with its response.
type Exchange struct {
	// Client is the process that it was sent to.
	Client string
	// Position is its place among the user's requests, from 0.
	Position int
	// Visitor tells apart those who send requests to one process, from 0.
	Visitor int
	// Template is the request as the user has written it, which is the same for all callers.
	Template string
	// Text is its method and target.
	Text string
	// Retry means that it repeats a request that has failed.
	Retry bool
	// Answered is when the response was complete. For one that does not mark its end it is when that began, and
	// without any, when the connection ended.
	Sent, Answered Moment
	// Status is 0 unless there was a response.
	Status int
	// Body is the beginning of the response's body.
	Body string
	// Content is all of it, and Responder the code that has begun the response.
	Content   []byte
	Responder guest.Caller
	Header    http.Header
	// Location is where the response redirects to, if it does.
	Location string
	// Login means that it lets later requests in: it hands out a cookie or a token, or has the path of a login.
	Login bool
	// Cookies holds the names of those that the response sets.
	Cookies []string
	// HTTP2 means that the program has answered with a frame of HTTP/2, and GRPC that it has answered as a gRPC server.
	HTTP2, GRPC bool
	// Lacks is what a later request needs from the response and does not get, as in "has no header Location".
	Lacks string
}

// Failed reports whether the program gave no response, or reported an error of its own.
func (x *Exchange) Failed() bool { return x.Status == 0 || x.Status >= http.StatusInternalServerError }

// Accepted reports whether the response is a success or a redirection.
func (x *Exchange) Accepted() bool { return x.Status != 0 && x.Status < http.StatusBadRequest }

// Spans reports whether the program sent a request while it was handling this one.
func (x *Exchange) Spans(r *Request) bool {
	return r.Client == x.Client && x.Sent.Before(r.Sent) && r.Sent.Before(x.Answered)
}

// Outcome is the response in a few words.
func (x *Exchange) Outcome() string {
	if x.Status == 0 {
		return "no response"
	}
	if text := http.StatusText(x.Status); text != "" {
		return strconv.Itoa(x.Status) + " " + text
	}
	return strconv.Itoa(x.Status)
}

// ExchangeAt returns the request that a client is handling at some moment, or nil.
func (l *Log) ExchangeAt(client string, m Moment) *Exchange {
	handles := func(x *Exchange) bool { return x.Client == client && x.Sent.Before(m) && m.Before(x.Answered) }
	if i := slices.IndexFunc(l.Exchanges, handles); i >= 0 {
		return l.Exchanges[i]
	}
	return nil
}

// IsReservation reports whether a hold begins during one request, and is left to expire or to another request.
func (l *Log) IsReservation(h *Hold) bool {
	x := l.ExchangeAt(h.Client, h.From)
	return x != nil && x.Answered.Before(h.To) && (!h.To.Happened() || l.ExchangeAt(h.Client, h.To) != nil)
}
