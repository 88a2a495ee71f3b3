package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

func releasesOnWrongConnection(run *Run) (found []Violation) {
	for _, r := range run.Requests {
		if r.Misdirected != nil {
			found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
				"%s releases %s on a connection that has not acquired it. Such a release fails, and a lock lasts until its own connection closes.", r.Client, r.Misdirected.Key)})
		}
	}
	return found
}

func worksAfterReconnect(run *Run) (found []Violation) {
	for _, h := range run.Holds {
		if !h.Granted || h.Traits().Expiry != evidence.SessionEnd {
			continue
		}
		for _, write := range run.Writes(h) {
			if !h.LiveAt(write.Executed) && run.reconnectedBy(write, h.Claims[0]) {
				found = append(found, Violation{Request: write, Until: write.Executed, Detail: fmt.Sprintf(
					"%s loses %s with its connection, connects again, and writes without acquiring again.", h.Client, h.Lock)})
				break
			}
		}
	}
	return found
}

// reconnectedBy reports whether the client of a write had by then reached the
// server of a lost claim over a connection that it opened after the loss.
func (run *Run) reconnectedBy(write *evidence.Request, lost *evidence.Claim) bool {
	return lost.Ended.Happened() && slices.ContainsFunc(run.Requests, func(r *evidence.Request) bool {
		fresh := r.Connected.Happened() && r.Connected.At >= lost.Ended.At
		return fresh && r.Client == write.Client && r.Service == lost.Request.Service && r.Received.Before(write.Sent)
	})
}
