package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// This file finds what a server has confirmed and then lost. No client can prevent that.

// LostCommit is a protected write that its client has seen committed, and that the server no longer has.
type LostCommit struct{ Request *evidence.Request }

// Verdict implements [Fact].
func (LostCommit) Verdict() Verdict { return Damage }

func (c *court) judgeLostCommits() {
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

// ReissuedToken returns two claims that were granted with one fencing token, because the server had lost the first, or nils.
func (run *Run) ReissuedToken() (first, second *evidence.Claim) {
	if !run.losesCommits() {
		return nil, nil
	}
	claims := run.claims(run.Log)
	for i, later := range claims {
		for _, earlier := range claims[:i] {
			lost := earlier.Request.Received.Happened() && earlier.Request.Undone.Before(later.Request.Executed)
			if lost && earlier.Token != "" && earlier.Token == later.Token && earlier.Key == later.Key && earlier.Client() != later.Client() {
				return earlier, later
			}
		}
	}
	return nil, nil
}
