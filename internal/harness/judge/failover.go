package judge

import (
	"slices"
	"strings"
	"unicode"

	"locksim/internal/harness/evidence"
)

// This file finds what a server has confirmed and then lost. No client can prevent that.

// LostCommit is a protected write that its client has seen committed, and that the server no longer has.
type LostCommit struct{ Request *evidence.Request }

// Verdict implements [Fact].
func (LostCommit) Verdict() Verdict { return Damage }

func (c *assessment) judgeLostCommits() {
	for _, q := range c.Requests {
		if q.Undone.Happened() && q.WritesData() && c.Protects(q) && q.CommittedBy.Received.Happened() {
			c.add(LostCommit{q}, Limit, q.Undone)
		}
	}
}

// LostCommits reports whether the damage includes writes that a server has lost.
func (harms Harms) LostCommits() bool { return slices.ContainsFunc(harms, is[LostCommit]) }

// losesCommits reports whether a server has lost anything that it had committed.
func (run *Run) losesCommits() bool {
	return slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool { return q.Undone.Happened() })
}

// ReissuedToken returns the requests with which two clients have got one fencing token, because the server
// had lost the first, or nils.
func (run *Run) ReissuedToken() (first, second *evidence.Request) {
	if !run.losesCommits() {
		return nil, nil
	}
	draws := slices.DeleteFunc(slices.Clone(run.Requests), func(q *evidence.Request) bool {
		return q.Token.Value == "" || !q.Received.Happened()
	})
	for _, later := range draws {
		for _, earlier := range draws {
			again := earlier.Token == later.Token && earlier.Undone.Before(later.Executed) && earlier.Client != later.Client
			if again && run.servesAsToken(later) {
				return earlier, later
			}
		}
	}
	return nil, nil
}

// servesAsToken reports whether a request's number comes with the lock, or goes into a later protected write.
func (run *Run) servesAsToken(draw *evidence.Request) bool {
	grantsLock := func(e evidence.Effect) bool { return e.Kind == evidence.Grant && run.Spec.Locks.Match(e.Key) }
	return slices.ContainsFunc(draw.Effects, grantsLock) || slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		return q.Client == draw.Client && draw.Received.Before(q.Sent) && run.Protects(q) && Carries(q, draw.Token.Value)
	})
}

// Carries reports whether a request has a number in its text.
func Carries(q *evidence.Request, number string) bool {
	return slices.Contains(strings.FieldsFunc(q.Text, func(r rune) bool { return !unicode.IsDigit(r) }), number)
}
