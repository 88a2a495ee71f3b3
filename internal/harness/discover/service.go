package discover

import (
	"cmp"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// This file is about programs that serve HTTP requests.

// firstIdle is how long a service is watched after its last work, before it is known how long it can be silent.
const firstIdle = 2 * time.Minute

// chooseListener tries a service's other listeners if its first one knows none of the requests, as
// one for metrics would not. It returns the solo run with the listener that it has chosen.
func (d *discovery) chooseListener(first *runner.Run, again func() *runner.Run) *runner.Run {
	known := func(x *evidence.Exchange) bool { return x.Status != 0 && x.Status != http.StatusNotFound }
	if first.Err != nil || len(first.Exchanges) == 0 || slices.ContainsFunc(first.Exchanges, known) {
		return first
	}
	for _, d.Program.Listener = range first.Processes[0].Listeners[1:] {
		if r := again(); slices.ContainsFunc(r.Exchanges, known) {
			return r
		}
	}
	d.Program.Listener = ""
	return first
}

// learnIdle lets a service or a worker run on after its work for a lease, and for twice its longest silence.
func (d *discovery) learnIdle(solo *runner.Run) {
	last, silence, lease := d.Program.After, time.Duration(0), time.Duration(0)
	for _, q := range solo.Requests {
		if !d.Program.IsWork(q) {
			continue
		}
		silence, last = max(silence, q.Sent.At-last), max(last, q.Sent.At, q.Received.At)
		for _, effect := range q.Effects {
			lease = max(lease, effect.TTL)
		}
	}
	d.Program.Idle = (2*silence + min(cmp.Or(lease, DefaultLease), time.Minute)).Round(time.Second) + time.Second
}

// describeRequests reports the requests that have not reached the program's logic, or the lack of any.
func (d *discovery) describeRequests(solo *runner.Run, testable bool) {
	if solo.Err != nil {
		return
	}
	if d.describeHTTP2(solo) || d.describePrelude(solo) || d.describeLogin(solo) {
		return
	}
	p := solo.Processes[0]
	listens := "it listens on " + strings.Join(p.Listeners, " and ")
	switch {
	case len(d.Program.Requests) == 0 && len(p.Listeners) > 0 && !p.Visited:
		d.report.AddGap(runner.Gap{What: "its request handlers", Blocking: !testable,
			Reason: listens + ", but got no request; send one with --request 'POST /path'"})
	case len(d.Program.Requests) > 0 && len(p.Listeners) == 0:
		gap := runner.Gap{What: "--request", Blocking: true, Reason: "the program never listened" + exitNote(p)}
		if p.Exit.Code != 0 && !d.Program.Command && filepath.Dir(d.Program.Path) != "." {
			gap.Reason += ". A script runs in its own folder; to start it in this one, put its command after --"
		}
		if !d.found.OutputShown {
			gap.Output = p.Output
		}
		d.report.AddGap(gap)
	case d.Program.Prelude+len(solo.Exchanges) < len(d.Program.Requests) && !slices.ContainsFunc(solo.Exchanges, (*evidence.Exchange).Failed):
		gap := runner.Gap{What: d.Template(d.Program.Prelude + len(solo.Exchanges)).Title(), Blocking: true,
			Reason: "it was not sent: " + listens + ", but not at the port that the request names"}
		if len(solo.Exchanges)+len(solo.Preludes) > 0 {
			gap.Reason += ", or no longer, or an earlier response never ends"
		} else {
			gap.Reason += ", or only briefly; a request with just a path reaches any port"
		}
		d.report.Gaps = slices.Insert(d.report.Gaps, 0, gap) // The other gaps follow from it.
	}
	if testable {
		d.describeIdleRequests(solo)
	}
	if d.raced { // It may only read, or work only after another.
		testable = true
	} else {
		d.describeLocklessResponses(solo, testable)
	}
	for i, x := range solo.Exchanges {
		d.describeRedirect(solo, i)
		if x.Accepted() && (testable || len(solo.Holds) > 0 || x.Login) {
			continue
		}
		reachedServer := slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool { return x.Spans(q) && len(q.Effects) > 0 })
		gap := runner.Gap{What: "the rest of " + x.Text, Reason: "without any fault it gets " + x.Outcome(),
			Blocking: x.Failed() || !reachedServer || !testable}
		gap.Output = bodyOf(x)
		if x.Failed() && testable {
			gap.Output = append(gap.Output, p.Output...)
		}
		d.report.AddGap(gap)
	}
}

// describePrelude reports a request that was to prepare the raced ones and has failed, and returns whether it has.
func (d *discovery) describePrelude(solo *runner.Run) bool {
	i := slices.IndexFunc(solo.Preludes, func(x *evidence.Exchange) bool { return !x.Accepted() || x.Lacks != "" })
	if i < 0 {
		return false
	}
	x := solo.Preludes[i]
	gap := runner.Gap{What: "the operations after " + x.Text, Reason: "without any fault it gets " + outcomeWithLocation(x),
		Output: bodyOf(x), Blocking: true}
	if x.Lacks != "" {
		gap.Reason += ", and that " + x.Lacks
	}
	d.report.Gaps = slices.Insert(d.report.Gaps, 0, gap) // The other gaps follow from it.
	return true
}

// describeLocklessResponses shows the responses of a service that has taken no lock and cannot pass. The cause is often an
// error in the body of a 200, as from a login. A service that is not testable has a gap for each request but its logins.
func (d *discovery) describeLocklessResponses(solo *runner.Run, testable bool) {
	tookLock := len(solo.Holds) > 0 || len(d.Program.Lock) > 0
	hidden := slices.ContainsFunc(solo.Exchanges, func(x *evidence.Exchange) bool { return testable || x.Login })
	if !tookLock && hidden && slices.ContainsFunc(d.report.Gaps, func(g runner.Gap) bool { return g.Blocking }) {
		d.report.Gaps = slices.Insert(d.report.Gaps, 0, runner.Gap{What: "a lock", Blocking: true, Output: responsesOf(solo),
			Reason: "no request took one; if one should have, look for an error in these responses"})
	}
}

// describeIdleRequests reports requests that all succeed without any work, as on a catch-all route, while
// the lock of a timer or of the start-up gives the test something to judge.
func (d *discovery) describeIdleRequests(solo *runner.Run) {
	refused := func(x *evidence.Exchange) bool { return !x.Accepted() || x.Location != "" }
	if len(solo.Exchanges) == 0 || slices.ContainsFunc(solo.Exchanges, refused) {
		return
	}
	first, last := solo.Exchanges[0], solo.Exchanges[len(solo.Exchanges)-1]
	meanwhile := func(q *evidence.Request) bool { return first.Sent.Before(q.Sent) && q.Sent.Before(last.Answered) }
	if slices.ContainsFunc(solo.Requests, meanwhile) {
		return
	}
	// A handler may leave its work for later. Then the program sends less if it gets no request.
	unvisited := d.Target
	unvisited.Program.Requests, unvisited.Program.Prelude, unvisited.Program.Idle = nil, 0, 0
	c := solo.Case
	c.Horizon = solo.End + runner.Hop
	control := d.Simulate(&unvisited, c, runner.MaxEvents)
	followsRequest := func(q *evidence.Request) bool {
		return first.Sent.Before(q.Sent) && len(q.Effects) > 0 && control.FirstLike(q) == nil
	}
	if control.Err == nil && !slices.ContainsFunc(solo.Requests, followsRequest) {
		d.report.AddGap(runner.Gap{What: "the handler of " + last.Text, Blocking: true, Output: responsesOf(solo),
			Reason: "no request makes the program use a server, so only its background work was tested; " +
				"check the path and the response, or leave out --request"})
	}
}
