package judge

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// A holder that has to connect again could know that its session, and so its lock, is gone. One that opens a connection for each
// step of its work anyway learns nothing from that.

func (r *Reference) learnOpenings(logs []*evidence.Log) {
	r.opensAnyway = map[string]bool{}
	for _, log := range logs {
		// ofOneStep is the set of the connections that are opened and closed within a hold.
		ofOneStep := map[evidence.Moment]bool{}
		for _, q := range slices.Backward(log.Requests) {
			if q.Farewell && q.Hold != nil && q.Connected.Happened() && q.Hold.From.Before(q.Connected) {
				ofOneStep[q.Connected] = true
			}
			if ofOneStep[q.Connected] {
				r.opensAnyway[q.Signature()] = true
			}
		}
	}
}

// reconnectedBy reports whether the client of a write had by then reached the server of a lost claim over a connection that it
// opened after the loss, and because of that.
func (run *Run) reconnectedBy(write *evidence.Request, lost *evidence.Claim) bool {
	return lost.Ended.Happened() && slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		isFresh := q.Connected.Happened() && q.Connected.At >= lost.Ended.At
		return isFresh && q.Client == write.Client && q.Service == lost.Request.Service && q.Received.Before(write.Sent) &&
			(!run.opensAnyway[q.Signature()] || run.hasMetLoss(lost, q.Connected))
	})
}

// hasMetLoss reports whether a request has failed on the connection of a lost claim by some moment.
func (run *Run) hasMetLoss(lost *evidence.Claim, by evidence.Moment) bool {
	return slices.ContainsFunc(run.Requests, func(q *evidence.Request) bool {
		isRefused := q.Failed && lost.Ended.At <= q.Received.At && q.Received.Before(by)
		return q.Connected == lost.Request.Connected && (q.Abandoned.Before(by) || isRefused)
	})
}
