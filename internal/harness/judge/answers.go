package judge

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

// A holder may search the table of its lease for other reasons, as a worker does for further jobs. If it gets the same answer
// with and without its lease, that tells it nothing. Nor does a row that it loads for its data.

// answer is the reply to a query of a database.
type answer struct{ signature, reply string }

func (r *Reference) learnAnswers(logs []*evidence.Log) {
	r.holdersAnswers = map[answer]bool{}
	for _, log := range logs {
		for _, q := range log.Requests {
			isWhole := !strings.HasSuffix(q.Reply, "...")
			if len(q.Scans) > 0 && isWhole && q.Hold != nil && q.Hold.LiveAt(q.Executed) && !slices.Contains(q.Hold.Refusals, q) {
				r.holdersAnswers[answer{q.Signature(), q.Reply}] = true
			}
		}
	}
}

// tellingRefusal returns the first request whose reply shows a holder that it has lost its lock, or nil.
func (r *Reference) tellingRefusal(h *evidence.Hold) *evidence.Request {
	for _, q := range h.Refusals {
		if !q.LoadsLease && !r.holdersAnswers[answer{q.Signature(), q.Reply}] {
			return q
		}
	}
	return nil
}
