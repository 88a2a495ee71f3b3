package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

var worksAfterReconnect = Rule{
	Name:    "works-after-reconnect",
	Level:   Error,
	Summary: "work goes on after the lock's connection is lost",
	Doc: `The connection that held the lock is gone, the program goes on over a new one, and a
protected write is accepted.`,
	Causes: []string{"a pool that reconnects silently"},
	Fix:    "do the protected work on the connection that holds the lock, and stop when that connection fails.",
	check:  checkWorksAfterReconnect,
}

func checkWorksAfterReconnect(run *Run) (found []Violation) {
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
