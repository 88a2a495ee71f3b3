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
		for _, q := range log.Requests {
			if q.Hold != nil && q.Connected.Happened() && q.Hold.From.Before(q.Connected) {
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

// hasMetLoss reports whether the owner of a lost claim has seen one of its older connections fail by some moment, or has given up one
// that it was working on.
func (run *Run) hasMetLoss(lost *evidence.Claim, by evidence.Moment) bool {
	isOpen := map[evidence.Moment]bool{}
	for _, q := range run.Requests {
		if q.Client != lost.Client() || q.Service != lost.Request.Service || q.Connected.At >= lost.Ended.At || !q.Sent.Before(by) {
			continue
		}
		if lost.Ended.At <= q.Abandoned.At && q.Abandoned.Before(by) || q.Failed && lost.Ended.At <= q.Received.At && q.Received.Before(by) {
			return true
		}
		if q.Farewell {
			delete(isOpen, q.Connected)
		} else if q.Connected != lost.Request.Connected && run.opensAnyway[q.Signature()] {
			isOpen[q.Connected] = true
		}
	}
	return len(isOpen) > 0
}
