package rules

import (
	"fmt"
	"math"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

var stalledWaiter = Rule{
	Name:    "stalled-waiter",
	Level:   Error,
	Summary: "a waiter sleeps on although the lock is free",
	Doc: `A client that the release normally wakes misses it without any fault, and waits for more than
half a TTL. Or it goes on waiting for ten TTLs, and at least a minute, after a dead holder's key has
expired.

A client that polls is accepted, however long it sleeps.`,
	Causes: []string{"a wake-up that is sent before the waiter listens", "a blocking pop without a timeout, or with one in the wrong unit"},
	Fix:    "listen first and then try the lock once more, and never wait for longer than the key's remaining TTL.",
	check:  checkStalledWaiter,
}

// MaxStall returns how long a waiter may take to notice that a key with some TTL has expired.
func MaxStall(ttl time.Duration) time.Duration { return max(10*min(ttl, Eternity), time.Minute) }

func checkStalledWaiter(run *Run) (found []Violation) {
	for _, s := range run.Stalls(run.Log, run.End) {
		claim, waiter, length := s.By, s.Request.Client, s.To-s.From
		v := Violation{Request: s.Wait, Until: evidence.Moment{At: s.To, Seq: math.MaxInt32}}
		switch {
		case claim.Surrendered() && length > claim.TTL/2 && run.undisturbed():
			v.Related, v.Relation = claim.EndedBy, "the release"
			for _, e := range claim.EndedBy.Effects { // The wake-up is among them.
				v.Keys = append(v.Keys, e.Key)
			}
			v.Detail = fmt.Sprintf("%s releases %s just after it has refused %s, which misses the wake-up and waits for %s more.",
				claim.Client(), claim.Key, waiter, Duration(length))
		case claim.EndedBy == nil && length > MaxStall(claim.TTL) && run.onlyKills(claim.Client()):
			v.Detail = fmt.Sprintf("%s dies, and %s expires after its TTL of %s. %s is still waiting %s later.",
				claim.Client(), claim.Key, Duration(claim.TTL), waiter, Duration(length))
			v.Fix = "never wait for longer than the key's remaining TTL: an expiry wakes nobody. Check the timeout's unit."
		default:
			continue
		}
		found = append(found, v)
	}
	return found
}

// onlyKills reports whether the death of a client is the run's only fault.
func (run *Run) onlyKills(client string) bool {
	return len(run.Faults) > 0 && !slices.ContainsFunc(run.Faults, func(e history.Event) bool {
		return e.Who != client || fault.Recorded(e.Value).Kind != fault.KindKill
	})
}
