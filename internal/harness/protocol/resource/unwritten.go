package resource

import (
	"net/http"
	"net/url"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// A GET of a path that no copy writes may be a command, as in /send?to=7, whose answer the set-up may have seeded. A fault can
// end any run between a read and its write, so the first run learns which paths these are, and passes them on as options.

// checkUnwritten is for a call that has been sent, so that its hold is known.
func (c *conn) checkUnwritten(x *call) {
	if x.http == nil || x.write.Strict || c.host == c.server.Name() || c.client.Role() != protocol.Subject {
		return
	}
	log, path := c.client.Log(), evidence.Family(c.host+x.http.URL.Path)
	unwritten := evidence.Reading{Option: "unwritten=" + url.QueryEscape(path)}
	use, id := declared.Use{Client: c.client, Request: x.request}, reader{x.request.Client, c.host}
	switch {
	case !x.readOnly:
		for _, read := range c.state.unwrittenReads[id] { // It may be a check, as GET /orders/7 is for POST /orders/7/pay.
			if read.Hold != nil && read.Hold == x.request.Hold {
				behaviours.Check(use, otherLockedPath)
			} else {
				behaviours.Check(use, otherPath)
			}
		}
		delete(c.state.unwrittenReads, id)
		c.state.written[path] = true
		log.LearnedOptions = slices.DeleteFunc(log.LearnedOptions, func(r []evidence.Reading) bool { return r[0] == unwritten })
	case x.http.Method != http.MethodGet || c.state.written[path]:
	case !c.client.Option(unwritten.Option):
		log.Learn(unwritten)
	default:
		c.state.unwrittenReads[id] = append(c.state.unwrittenReads[id], x.request)
		behaviours.CheckIf(c.isGuarded(x.request) && c.client.Protects(keyOf(x.write.Object)), use, "side effects of a GET to "+c.host)
	}
}

// isGuarded reports whether a request is sent under a lock or, in a run without one, after a look at another server.
func (c *conn) isGuarded(r *evidence.Request) bool {
	checks := func(q *evidence.Request) bool {
		return q.Client == r.Client && q.Service != r.Service && q.Has(evidence.Read)
	}
	return r.Hold != nil || len(c.client.Log().Holds) == 0 && slices.ContainsFunc(c.client.Log().Requests, checks)
}
