package judge

import (
	"cmp"
	"slices"

	"locksim/check"
	"locksim/history"
)

// addFencingFailures adds a stale write for each write that was accepted after one with a greater
// fencing token. The damage verdict orders writes by their grants, but in a log the token may be
// the only evidence: the grant may be missing, or the write may come from an earlier hold.
func addFencingFailures(h history.Source, damage *check.Damage) {
	// This cheap test rules out most logs.
	if len(tokenRegressions(h, func(string, int32) (string, bool) { return "", true })) == 0 {
		return
	}
	reported := map[int32]bool{}
	for _, harm := range damage.Events {
		last := none
		for _, fact := range harm.Facts {
			if fact.Is == check.With || fact.Is == check.FromVersion {
				last = max(last, fact.Event)
			}
		}
		reported[last] = true
	}
	for _, r := range tokenRegressions(h, tokenIssuers(h)) {
		if reported[r.write] {
			continue
		}
		e := h.Event(int(r.write))
		facts := []check.Fact{{Event: r.greatest}, {Event: r.write}, {Is: check.OlderToken, Event: r.write, Other: r.greatest}}
		damage.Status, damage.Events = check.Damaged, append(damage.Events, check.Harm{
			Kind: check.StaleWrite, Class: check.Correctness, Client: e.Peer, At: e.At,
			Charge: check.Charge{Facts: facts, Blame: check.Resource, Who: e.Who},
		})
	}
	slices.SortStableFunc(damage.Events, func(a, b check.Harm) int { return cmp.Compare(a.At, b.At) })
}

// regression is a write and an earlier one with a greater token, by their positions.
type regression struct{ write, greatest int32 }

// issuerFunc returns the lock that issued the token of a write, and whether its tokens are ordered.
type issuerFunc func(resource string, grant int32) (lock string, ordered bool)

func tokenRegressions(h history.Source, issuer issuerFunc) []regression {
	type sequence struct{ resource, lock string }
	type peak struct {
		token    int64
		position int32
	}
	var found []regression
	peaks := map[sequence]peak{}
	for i, e := range history.Select(h, history.Write) {
		if e.Token == 0 || e.Outcome != history.OK {
			continue
		}
		lock, ordered := issuer(e.Lock, e.Grant)
		switch key := (sequence{e.Lock, lock}); {
		case !ordered:
		case e.Token < peaks[key].token:
			found = append(found, regression{int32(i), peaks[key].position})
		default:
			peaks[key] = peak{e.Token, int32(i)}
		}
	}
	return found
}

// tokenIssuers takes the lock of a write from its grant. A write without one is attributed to the
// lock that guards its resource, if only one does.
func tokenIssuers(h history.Source) issuerFunc {
	type issuer struct {
		lock    string
		ordered bool
	}
	acquires := indexAcquires(h)
	ofGrant := func(grant int32) (issuer, bool) {
		call, ok := acquires.call(grant)
		return issuer{call.Lock, !call.Shared && call.Permits <= 1}, ok
	}
	guards := map[string]issuer{}
	for _, e := range history.Select(h, history.Write) {
		if own, ok := ofGrant(e.Grant); ok {
			if earlier, seen := guards[e.Lock]; seen && earlier != own {
				own.ordered = false
			}
			guards[e.Lock] = own
		}
	}
	return func(resource string, grant int32) (string, bool) {
		found, ok := ofGrant(grant)
		if !ok {
			found, ok = guards[resource]
		}
		return found.lock, found.ordered || !ok
	}
}
