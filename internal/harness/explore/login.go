package explore

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

// A login uses the servers too, and so does the check that turns a caller away. Neither may pass for the work that is to be tested.

// statusPageExpired is Laravel's answer to a missing CSRF token.
const statusPageExpired = 419

// loginPage matches where frameworks send a caller who is not logged in.
var loginPage = regexp.MustCompile(`(?i)^[^?]*\b((log|sign)[-_]?(in|on)(\.\w+)?/?($|[?;#])|oauth2/authorization/|authorize\?|auth\?)`)

// loginDuring returns the login that a program was handling when it sent a request, or nil.
func (r *run) loginDuring(q *evidence.Request) *evidence.Exchange {
	if x := r.ExchangeAt(q.Client, q.Sent); x != nil && x.Login {
		return x
	}
	return nil
}

// locksFor reports whether a program has asked for its lock while it handled a request.
func (r *run) locksFor(x *evidence.Exchange) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return x.Spans(q) && (q.Hold != nil || r.IsLockRequest(q)) })
}

// worksAfter reports whether a solo run changes anything once a request has been sent, and before a moment if that has happened.
func (r *run) worksAfter(x *evidence.Exchange, until evidence.Moment) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		inTime := x.Sent.Before(q.Sent) && (!until.Happened() || q.Sent.Before(until))
		return inTime && (q.WritesData() || q.Hold != nil || r.IsLockRequest(q))
	})
}

// turnsAway reports whether a response says that its caller is not let in. A handler that has got as far as its lock means something else.
func (r *run) turnsAway(x *evidence.Exchange) bool {
	refuses := x.Status == http.StatusForbidden || x.Status == statusPageExpired || loginPage.MatchString(x.Location)
	return x.Status == http.StatusUnauthorized || refuses && !r.locksFor(x)
}

func outcomeWithLocation(x *evidence.Exchange) string {
	if x.Location == "" {
		return x.Outcome()
	}
	return x.Outcome() + " to " + x.Location
}

func bodyOf(x *evidence.Exchange) []string {
	if body := strings.Join(strings.Fields(x.Body), " "); body != "" {
		return []string{body}
	}
	return nil
}

// responsesOf returns a line for each request of a run, with its status and the beginning of its body.
func responsesOf(r *run) (lines []string) {
	for _, x := range r.Exchanges {
		lines = append(lines, strings.Join(append([]string{x.Text, "->", outcomeWithLocation(x)}, bodyOf(x)...), " "))
	}
	return lines
}

func (t *Target) template(position int) httpfile.Template {
	return httpfile.ParseTemplate(t.Program.Requests[position])
}

// lockedOutGap describes the first request of a run without faults at which a caller gets no further, if there is one.
func (t *Target) lockedOutGap(r *run, stops func(*evidence.Exchange) bool) (gap Gap, found bool) {
	i := slices.IndexFunc(r.Exchanges, stops)
	if i < 0 {
		return gap, false
	}
	x := r.Exchanges[i]
	gap = Gap{What: "the rest of " + t.template(x.Position).Title(), Reason: "without any fault it gets " + outcomeWithLocation(x),
		Output: bodyOf(x), Blocking: true}
	if x.Lacks != "" {
		gap.What = "the requests that use the response to " + t.template(x.Position).Title()
		gap.Reason += ", and that " + x.Lacks
	}
	return gap, true
}

// describeLogin reports a solo run whose caller is not let in, and returns whether it has.
func (d *discovery) describeLogin(solo *run) bool {
	gap, found := d.lockedOutGap(solo, func(x *evidence.Exchange) bool { return x.Lacks != "" || solo.turnsAway(x) })
	if !found {
		gap, found = d.onlyLoginGap(solo)
	}
	if found {
		d.report.Gaps = slices.Insert(d.report.Gaps, 0, gap) // The other gaps follow from it.
	}
	return found
}

// onlyLoginGap finds a refusal that its status does not show, as with 200 and an error in the body: nothing happens after the login.
func (t *Target) onlyLoginGap(solo *run) (gap Gap, found bool) {
	after := solo.Exchanges
	for i, x := range solo.Exchanges {
		if x.Login {
			after = solo.Exchanges[i+1:]
		}
	}
	if len(after) == 0 || len(after) == len(solo.Exchanges) || solo.worksAfter(after[0], evidence.Moment{}) {
		return gap, false
	}
	last := after[len(after)-1]
	return Gap{What: "the rest of " + t.template(last.Position).Title(), Blocking: true, Output: responsesOf(solo),
		Reason: "it gets " + outcomeWithLocation(last) + ", but no lock is taken and no data written after the login, " +
			t.template(after[0].Position-1).Title() + ". If that is the request to test, leave out those after it"}, true
}

// describeRivalsLogin reports callers who are let in alone, but not together. They never meet at the lock, whatever it is worth.
func (w *worker) describeRivalsLogin(r *run) {
	if !r.Faultless() || w.solo == nil || slices.ContainsFunc(w.solo.Exchanges, w.solo.turnsAway) {
		return
	}
	stops := func(x *evidence.Exchange) bool { // Other refusals may be the lock's own doing.
		return x.Status == http.StatusUnauthorized || x.Login && x.Lacks != "" || loginPage.MatchString(x.Location) && r.turnsAway(x)
	}
	if gap, found := w.lockedOutGap(r, stops); found {
		gap.What += " for a second caller"
		gap.Reason += "; each caller needs an account that it can use at the same time as the others, such as user" + httpfile.Caller
		w.result.addGap(gap)
	}
}

// describeRedirect reports a redirection, since none is followed. If the request has done nothing, the work is where that leads.
func (d *discovery) describeRedirect(solo *run, i int) {
	x, until := solo.Exchanges[i], evidence.Moment{}
	if i+1 < len(solo.Exchanges) {
		until = solo.Exchanges[i+1].Sent
	}
	if x.Location != "" && !x.Login {
		repeatsRequest := x.Status == http.StatusTemporaryRedirect || x.Status == http.StatusPermanentRedirect
		d.report.addGap(Gap{What: "the redirect of " + x.Text + " to " + x.Location,
			Reason:   "redirects are not followed; send that address with --request",
			Blocking: repeatsRequest && !solo.locksFor(x) || !solo.worksAfter(solo.Exchanges[0], until)})
	}
}

// addPauseAfterLogin lets a second caller log in to the same copy, so that its next request arrives just as that is paused before q.
func (p *planner) addPauseAfterLogin(q *evidence.Request, pause fault.Action, horizon time.Duration) {
	work := p.solo.ExchangeAt(q.Client, q.Sent)
	if work == nil || work.Position == 0 || !p.solo.Exchanges[work.Position-1].Login || !p.allows(experiment.Pause) {
		return
	}
	c := p.solo.source.at(q.Sent.At-hop/10, pause) // The login shifts the numbers of the requests, so the time places the fault.
	c.Again, c.Horizon = q.Sent.At-work.Sent.At+hop/10, horizon
	isEarly := func(x *evidence.Exchange) bool {
		return x.Position == work.Position && work.Sent.At < x.Sent.At && x.Sent.At < q.Sent.At
	}
	p.experiments = append(p.experiments, job{fault: experiment.Pause, counts: (*run).damagesData, run: func(w *worker) {
		r := w.try(c)
		if i := slices.IndexFunc(r.Exchanges, isEarly); i >= 0 { // A second login is faster, since it finds the connections open.
			later := c
			later.Again += q.Sent.At - r.Exchanges[i].Sent.At + hop/10
			w.try(later)
		}
	}})
}

// isSession reports whether a login has set a key that outlasts it, and that no other caller uses.
func isSession(c *evidence.Claim, scene *run, solos []*run) bool {
	login := scene.loginDuring(c.Request)
	shares := func(other *run) bool {
		return other != scene && slices.ContainsFunc(other.Requests, func(q *evidence.Request) bool { return touches(q, c.Key) })
	}
	return login != nil && c.LiveAt(login.Answered) && !slices.ContainsFunc(solos, shares)
}

// withoutLogins returns the log of a solo run without what its logins send to the servers. A request that
// is taken for one only because it sets a cookie stays if it has a key in common with another caller.
func (t *Target) withoutLogins(solo, rival *run) *evidence.Log {
	log := *solo.Log
	log.Requests = slices.DeleteFunc(slices.Clone(log.Requests), func(q *evidence.Request) bool {
		login := solo.loginDuring(q)
		isShared := func(e evidence.Effect) bool {
			return rival == nil || slices.ContainsFunc(rival.Requests, func(other *evidence.Request) bool { return touches(other, e.Key) })
		}
		return login != nil && (t.template(login.Position).Login || !slices.ContainsFunc(q.Effects, isShared))
	})
	return &log
}
