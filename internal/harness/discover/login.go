package discover

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// A login uses the servers too, and so does the check that turns a caller away. Neither may pass for the work that is to be tested.

// statusPageExpired is Laravel's answer to a missing CSRF token.
const statusPageExpired = 419

// loginPage matches where frameworks send a caller who is not logged in.
var loginPage = regexp.MustCompile(`(?i)^[^?]*\b((log|sign)[-_]?(in|on)(\.\w+)?/?($|[?;#])|oauth2/authorization/|authorize\?|auth\?)`)

// locksFor reports whether a program has asked for its lock while it handled a request.
func locksFor(r *runner.Run, x *evidence.Exchange) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool { return x.Spans(q) && (q.Hold != nil || r.IsLockRequest(q)) })
}

// worksAfter reports whether a solo run changes anything once a request has been sent, and before a moment if that has happened.
func worksAfter(r *runner.Run, x *evidence.Exchange, until evidence.Moment) bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		inTime := x.Sent.Before(q.Sent) && (!until.Happened() || q.Sent.Before(until))
		return inTime && (q.WritesData() || q.Hold != nil || r.IsLockRequest(q))
	})
}

// turnsAway reports whether a response says that its caller is not let in. A handler that has got as far as its lock means something else.
func turnsAway(r *runner.Run, x *evidence.Exchange) bool {
	refuses := x.Status == http.StatusForbidden || x.Status == statusPageExpired || loginPage.MatchString(x.Location)
	return x.Status == http.StatusUnauthorized || refuses && !locksFor(r, x)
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
func responsesOf(r *runner.Run) (lines []string) {
	for _, x := range r.Exchanges {
		lines = append(lines, strings.Join(append([]string{x.Text, "->", outcomeWithLocation(x)}, bodyOf(x)...), " "))
	}
	return lines
}

// lockedOutGap describes the first request of a run without faults at which a caller gets no further, if there is one.
func lockedOutGap(t *runner.Target, r *runner.Run, stops func(*evidence.Exchange) bool) (gap runner.Gap, found bool) {
	i := slices.IndexFunc(r.Exchanges, stops)
	if i < 0 {
		return gap, false
	}
	x := r.Exchanges[i]
	gap = runner.Gap{What: "the rest of " + t.Template(x.Position).Title(), Reason: "without any fault it gets " + outcomeWithLocation(x),
		Output: bodyOf(x), Blocking: true}
	if x.Lacks != "" {
		gap.What = "the requests that use the response to " + t.Template(x.Position).Title()
		gap.Reason += ", and that " + x.Lacks
	}
	return gap, true
}

// describeLogin reports a solo run whose caller is not let in, and returns whether it has.
func (d *discovery) describeLogin(solo *runner.Run) bool {
	gap, found := lockedOutGap(&d.Target, solo, func(x *evidence.Exchange) bool { return x.Lacks != "" || turnsAway(solo, x) })
	if !found {
		gap, found = onlyLoginGap(&d.Target, solo)
	}
	if found {
		d.report.Gaps = slices.Insert(d.report.Gaps, 0, gap) // The other gaps follow from it.
	}
	return found
}

// onlyLoginGap finds a refusal that its status does not show, as with 200 and an error in the body: nothing happens after the login.
func onlyLoginGap(t *runner.Target, solo *runner.Run) (gap runner.Gap, found bool) {
	after := solo.Exchanges
	for i, x := range solo.Exchanges {
		if x.Login {
			after = solo.Exchanges[i+1:]
		}
	}
	if len(after) == 0 || len(after) == len(solo.Exchanges) || worksAfter(solo, after[0], evidence.Moment{}) {
		return gap, false
	}
	last := after[len(after)-1]
	return runner.Gap{What: "the rest of " + t.Template(last.Position).Title(), Blocking: true, Output: responsesOf(solo),
		Reason: "it gets " + outcomeWithLocation(last) + ", but no lock is taken and no data written after the login, " +
			t.Template(after[0].Position-1).Title() + ". If that is the request to test, leave out those after it"}, true
}

// DescribeRivalsLogin reports callers who are let in alone, but not together. They never meet at the lock, whatever it is worth.
func (s *Profile) DescribeRivalsLogin(r *runner.Run, report *findings.Report) {
	turnedAwayAlone := func(x *evidence.Exchange) bool { return turnsAway(s.Solo, x) }
	// In a collection, one request may well end the session of another.
	if s.Collection != nil && (s.Joint || s.Program.Prelude == 0 || len(r.Holds) == 0) {
		return
	}
	if !r.Faultless() || r.Case.Extra || s.Solo == nil || slices.ContainsFunc(s.Solo.Exchanges, turnedAwayAlone) {
		return
	}
	stops := func(x *evidence.Exchange) bool { // Other refusals may be the lock's own doing.
		isRefused := x.Status == http.StatusUnauthorized || loginPage.MatchString(x.Location) && turnsAway(r, x)
		return isRefused && !s.findsTokenSpent(r, x) || x.Login && x.Lacks != ""
	}
	if gap, found := lockedOutGap(&s.Target, r, stops); found {
		gap.What += " for a second caller"
		gap.Reason += "; each caller needs an account that it can use at the same time as the others, such as user" + httpfile.Caller
		report.AddGap(gap)
	}
}

// UnableCallerGap says that the second caller cannot do an operation, by a run in which it has no rival. Among several requests,
// some may well be for one user only.
func (s *Profile) UnableCallerGap(o Operation, alone *runner.Run) runner.Gap {
	gap := runner.Gap{What: o.Title() + " for a second caller", Reason: "it changes nothing", Blocking: !s.Joint && s.Role == 0,
		Faults: evidence.Races, Assumption: "only one caller can send some requests"}
	lacking := slices.DeleteFunc(slices.Clone(alone.Preludes), func(x *evidence.Exchange) bool { return x.Lacks == "" })
	if all := slices.Concat(lacking, alone.Exchanges); slices.ContainsFunc(all, isRefusal) {
		x := all[slices.IndexFunc(all, isRefusal)]
		gap.Reason, gap.Output = x.Text+" gets "+outcomeWithLocation(x), bodyOf(x)
	}
	gap.Reason += " even without a rival; seed what the second caller needs, or let both act as one user"
	return gap
}

// DeadEndGap says that only one of two callers ever gets from a response what its next requests need.
func DeadEndGap(x *evidence.Exchange) runner.Gap {
	return runner.Gap{What: "races in the requests after " + httpfile.Template{Wire: x.Template}.Title(),
		Reason: "one of two callers gets " + outcomeWithLocation(x) + " there, and cannot go on; name the later ones with --race",
		Faults: evidence.Races, Assumption: "only one caller can send some requests"}
}

// findsTokenSpent reports whether a caller's only request asks the servers after the very same request of another has written
// there. To refuse it is then what a one-time token is for.
func (s *Profile) findsTokenSpent(r *runner.Run, x *evidence.Exchange) bool {
	if s.Program.Prelude > 0 || len(s.Solo.Exchanges) > 1 || s.Template(x.Position).NamesCaller() {
		return false
	}
	return slices.ContainsFunc(r.Exchanges, func(other *evidence.Exchange) bool {
		spends := func(q *evidence.Request) bool {
			return other.Spans(q) && q.Has(evidence.Write) && q.Sent.Before(x.Answered)
		}
		return other != x && other.Template == x.Template && slices.ContainsFunc(r.Requests, spends) && slices.ContainsFunc(r.Requests, x.Spans)
	})
}

// describeRedirect reports a redirection, since none is followed. If the request has done nothing, the work is where that leads.
func (d *discovery) describeRedirect(solo *runner.Run, i int) {
	x, until := solo.Exchanges[i], evidence.Moment{}
	if i+1 < len(solo.Exchanges) {
		until = solo.Exchanges[i+1].Sent
	}
	if x.Location != "" && !x.Login {
		repeatsRequest := x.Status == http.StatusTemporaryRedirect || x.Status == http.StatusPermanentRedirect
		d.report.AddGap(runner.Gap{What: "the redirect of " + x.Text + " to " + x.Location,
			Reason:   "redirects are not followed; send that address with --request",
			Blocking: repeatsRequest && !locksFor(solo, x) || !worksAfter(solo, solo.Exchanges[0], until)})
	}
}

// isSession reports whether a login has set a key that outlasts it, and that no other caller uses. In a collection, any request may be one.
func (s *Profile) isSession(c *evidence.Claim, scene *runner.Run, solos []*runner.Run) bool {
	login := scene.LoginDuring(c.Request)
	if s.Collection != nil && len(solos) > 1 && !c.Surrendered() {
		login = scene.ExchangeAt(c.Client(), c.Request.Sent)
	}
	shares := func(other *runner.Run) bool {
		return other != scene && slices.ContainsFunc(other.Requests, func(q *evidence.Request) bool { return runner.Touches(q, c.Key) })
	}
	return login != nil && c.LiveAt(login.Answered) && !slices.ContainsFunc(solos, shares)
}

// withoutLogins returns the log of a solo run without what its logins send to the servers. A request that
// is taken for one only because it sets a cookie stays if it has a key in common with another caller.
func withoutLogins(t *runner.Target, solo, rival *runner.Run) *evidence.Log {
	log := *solo.Log
	log.Requests = slices.DeleteFunc(slices.Clone(log.Requests), func(q *evidence.Request) bool {
		login := solo.LoginDuring(q)
		isShared := func(e evidence.Effect) bool {
			return rival == nil || slices.ContainsFunc(rival.Requests, func(other *evidence.Request) bool { return runner.Touches(other, e.Key) })
		}
		return login != nil && (t.Template(login.Position).Login || !slices.ContainsFunc(q.Effects, isShared))
	})
	return &log
}
