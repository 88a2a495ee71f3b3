package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A client that was refused the lock may release it all the same, as a finally block does. If the server checks the
// owner, no key is harmed. But some libraries then throw, and that replaces what the program meant to do without the
// lock. The requests are the same either way, so a second run tells the client that its release has succeeded.

// Stray is a release that the server has turned down, because the sender's acquire had been refused.
type Stray struct {
	Release, Refused *evidence.Request
	// Assent is the reply that a holder gets to the same request.
	Assent string
}

// FailedStray is a [Stray] whose reply has decided how the program ends, or what it answers.
type FailedStray struct {
	Stray
	// Response is what the caller gets, and Intended what it gets with the assent. They are nil if the program crashes.
	Response, Intended *evidence.Exchange
}

// Verdict implements [Fact].
func (FailedStray) Verdict() Verdict { return Progress }

// FirstStray returns the first release of a run by a job that has only been refused its lock.
func (run *Run) FirstStray() (stray Stray, found bool) {
	var refusals []Refusal
	for _, q := range run.Requests {
		assent, releases := run.assents[q.Shape]
		if !releases || q.Failed || q.Reply == assent || !q.Received.Happened() || q.Has(evidence.Remove) {
			continue
		}
		if refusals == nil {
			refusals = run.refusals(run.Log)
		}
		for _, x := range slices.Backward(refusals) {
			if x.Request.Received.Before(q.Sent) && slices.Contains(q.Keys, x.By.Key) && run.inOneJob(q, x.Request) && !run.wasGranted(q) {
				return Stray{q, x.Request, assent}, true
			}
		}
	}
	return stray, false
}

// inOneJob reports whether two requests come from one actor, and for one HTTP request if for any.
func (run *Run) inOneJob(later, earlier *evidence.Request) bool {
	return run.Continues(later, earlier) && !slices.ContainsFunc(run.Exchanges, func(x *evidence.Exchange) bool {
		return x.Spans(earlier) && x.Answered.Before(later.Sent)
	})
}

// wasGranted reports whether the job that sends a release has had one of its keys before.
func (run *Run) wasGranted(release *evidence.Request) bool {
	return slices.ContainsFunc(run.claims(run.Log), func(c *evidence.Claim) bool {
		return slices.Contains(release.Keys, c.Key) && c.Request.Sent.Before(release.Sent) && run.inOneJob(release, c.Request)
	})
}

func (c *assessment) judgeStray() {
	if c.Assented == nil {
		return
	}
	stray, found := c.FirstStray()
	// A library may clean up after each attempt. If it tries again, the reply has ended nothing, and the two runs differ only in timing.
	triesAgain := func(q *evidence.Request) bool {
		return stray.Release.Received.Before(q.Sent) && q.Shape == stray.Refused.Shape && c.inOneJob(q, stray.Release)
	}
	if !found || slices.ContainsFunc(c.Requests, triesAgain) {
		return
	}
	// The two runs are the same until the reply, so what has begun by then has the same place in both.
	for i, x := range c.Exchanges {
		if !x.Spans(stray.Release) || !x.Answered.Happened() || i >= len(c.Assented.Exchanges) {
			continue
		}
		intended := c.Assented.Exchanges[i]
		if intended.Status != 0 && (x.Status != intended.Status || evidence.Family(x.Body) != evidence.Family(intended.Body)) {
			c.add(FailedStray{stray, x, intended}, Bug, x.Answered)
			return
		}
	}
	if client := stray.Release.Client; c.crashes(client) && !c.Assented.crashes(client) {
		c.add(FailedStray{Stray: stray}, Bug, c.Exited(client))
	}
}

func (run *Run) crashes(client string) bool {
	return slices.ContainsFunc(run.Processes, func(p *evidence.Process) bool { return p.Name == client && p.Exit.Crashed })
}
