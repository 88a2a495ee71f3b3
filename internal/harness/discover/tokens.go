package discover

import (
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/runner"
)

// describeTokens reports a token that only the time tells from a rival's. In a test, no two copies read the clock at the same instant.
// A later time is a deadline, which a program draws anew for each attempt.
func (d *discovery) describeTokens() {
	rival := d.Contenders[0]
	if rival == nil {
		return
	}
	for i, h := range d.Solo.Holds[:min(len(d.Solo.Holds), len(rival.Holds))] {
		if len(h.Claims) == 0 || len(rival.Holds[i].Claims) == 0 {
			continue
		}
		own, other := h.Claims[0], rival.Holds[i].Claims[0]
		now := time.Unix(0, int64(protocol.Epoch+own.Request.Sent.At))
		isPast := func(text string) bool {
			age := now.Sub(declared.CoarseTime(text))
			return age >= 0 && age < time.Hour
		}
		if slices.ContainsFunc(declared.SpelledTimes(own.Value), isPast) && declared.WithoutTimes(own.Value) == declared.WithoutTimes(other.Value) {
			addGapAt(d.report, own.Request, runner.Gap{What: "two copies with the same token",
				Reason: "only its time differs, and real copies can read the same second or millisecond; add a random part",
				Faults: slices.Concat(evidence.Races, evidence.Overlaps), Assumption: "no two copies draw the same token"})
		}
	}
}
