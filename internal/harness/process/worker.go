package process

import (
	"slices"

	"locksim/internal/harness/evidence"
)

var otherProcesses = evidence.Omission{
	What: "the server's master process, and what its workers inherit or share",
	Reason: "each copy is the first worker of a server of its own, so a token or connection from before the fork is never shared, " +
		"and the master does nothing after it",
}

// BecomeWorker implements [guest.Host].
func (h *host) BecomeWorker() {
	h.isWorker = true
	h.log.AddOmission(otherProcesses)
	// The master would go on to renew or release it.
	if slices.ContainsFunc(h.locks.active, func(u *use) bool { return u.phase == evidence.Holding }) {
		h.Unsupported("a fork of workers while the master holds a lock")
	}
}
