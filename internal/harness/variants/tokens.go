package variants

import (
	"slices"
	"time"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/runner"
)

// withTimesAsTokens finds a token that only the time tells from a rival's. In a test, no two copies read the clock at the same instant.
func withTimesAsTokens(found discover.Result) []runner.Gap {
	for _, p := range found.Faulted() {
		rival := p.Contenders[0]
		if p.Solo == nil || rival == nil {
			continue
		}
		for i, h := range p.Solo.Holds[:min(len(p.Solo.Holds), len(rival.Holds))] {
			if others := rival.Holds[i].Claims; len(h.Claims) > 0 && len(others) > 0 && onlyTimeDiffers(h.Claims[0], others[0]) {
				return []runner.Gap{{What: "two copies with the same token", Output: h.Claims[0].Request.Quote(),
					Reason: "only its time differs, and real copies can read the same second or millisecond; add a random part",
					Faults: slices.Concat(evidence.Races, evidence.Overlaps), Assumption: "no two copies draw the same token"}}
			}
		}
	}
	return nil
}

// onlyTimeDiffers leaves out a time in the future. That is a deadline, which a program recomputes for each attempt.
func onlyTimeDiffers(own, other *evidence.Claim) bool {
	now := time.Unix(0, int64(protocol.Epoch+own.Request.Sent.At))
	isRecent := func(text string) bool {
		age := now.Sub(declared.CoarseTime(text))
		return age >= 0 && age < time.Hour
	}
	return slices.ContainsFunc(declared.SpelledTimes(own.Value), isRecent) &&
		declared.WithoutTimes(own.Value) == declared.WithoutTimes(other.Value)
}
