package rules

import (
	"fmt"
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

func expiresByClientClock(run *Run) (found []Violation) {
	otherFault := func(e history.Event) bool {
		return !strings.HasPrefix(e.Value, "clock") || !slices.ContainsFunc(run.Processes, func(p *evidence.Process) bool { return p.Name == e.Who })
	}
	// The explorer pauses a brief holder so that a rival can meet it. That cannot
	// explain a takeover within a known TTL.
	faults := slices.DeleteFunc(slices.Clone(run.Faults), func(e history.Event) bool { return strings.HasPrefix(e.Value, "pause") })
	if len(faults) == 0 || slices.ContainsFunc(faults, otherFault) {
		return nil
	}
	for _, o := range run.Overlaps() {
		if !o.Earlier.Granted || !o.Later.Granted {
			continue
		}
		lease := o.Earlier.Claims[0]
		expires := lease.Expires
		if lease.TTL == 0 { // The baseline's lease is right within a factor of two.
			expires = lease.Refresh.Executed.At + run.Lease/2
		}
		if lease.Traits.Expiry == evidence.StoredTimestamp && !lease.Surrendered() && o.Later.From.At < expires && run.takenAsExpired(lease, o.Later) {
			found = append(found, run.atAcquire(o.Later, fmt.Sprintf(
				"Because a client's clock is wrong, %s takes over %s %s after %s has acquired or renewed it.",
				o.Later.Client, o.Later.Lock, Duration(o.Later.From.At-lease.Refresh.Executed.At), o.Earlier.Client)))
		}
	}
	return found
}

// takenAsExpired reports whether a lease ended during the acquire of another hold.
func (run *Run) takenAsExpired(lease *evidence.Claim, by *evidence.Hold) bool {
	return lease.Ended.Before(by.From) && (lease.EndedBy == nil || lease.EndedBy.Client == by.Client && lease.EndedBy.Phase != evidence.Releasing)
}
