package discover

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/runner"
	"locksim/tell"
)

// The faults of one role cost as much as the races of a hundred pairs, and mostly test its lock code. A large
// collection has few kinds of that, each in many routes.

// Share says which faults are planned for a role.
type Share uint8

// The shares.
const (
	AllFaults Share = iota
	// LikeliestFaults is for a role that sends the lock commands of another from lines of its own.
	LikeliestFaults
	// NoFaults is for one that runs the very lock code of another, or has no lock.
	NoFaults
)

// rationFaults gives each role its share, and lists what is left out.
func (d *discovery) rationFaults() {
	if d.HasRequirements() { // Any fault in any route may break them.
		return
	}
	seen := map[string]bool{}
	var rationed []string
	for _, role := range d.found.Roles {
		commands, code := lockCodeOf(role.Solo)
		switch {
		case len(role.Solo.Holds) == 0 || seen[commands+code]:
			role.Share = NoFaults
		case seen[commands]:
			role.Share = LikeliestFaults
		}
		seen[commands], seen[commands+code] = true, true
		if role.Share != AllFaults {
			rationed = append(rationed, role.Template(role.Program.Prelude).Title())
		}
	}
	if len(rationed) == 0 {
		return
	}
	gap := runner.Gap{What: "most faults in " + tell.Count(len(rationed), "request"), Output: rationed,
		Reason: "a large collection gets all faults once for each kind of lock code; for the others, race up to " +
			strconv.Itoa(FewOperations) + " requests, or search with --for"}
	for _, class := range experiment.Classes() {
		if class != experiment.Contention && class.Test.ID != "" {
			gap.Faults = append(gap.Faults, class.Test.ID)
		}
	}
	d.report.AddGap(gap)
}

// lockCodeOf sums up the commands with which a solo run takes and frees its locks, and the lines that send them. It
// leaves out the callers that they all have in common, such as the route that calls a helper.
func lockCodeOf(solo *runner.Run) (commands, code string) {
	var stacks [][]guest.Site
	var kinds []string
	for _, q := range solo.Requests {
		for _, e := range q.Effects {
			if e.Claim == nil || !solo.LockKeys.Match(e.Key) || solo.Spec.InBackground(q) {
				continue
			}
			kinds = AddOnce(kinds, fmt.Sprint(q.Service, e.Kind, e.Claim.Traits.Expiry, e.TTL > 0, e.TTL > runner.LongOutage, commandOf(solo, q, e)))
			stacks = append(stacks, q.Caller.Stack)
		}
	}
	var lines []string
	for _, stack := range stacks {
		isCommon := func(site guest.Site) bool {
			return !slices.ContainsFunc(stacks, func(other []guest.Site) bool { return !slices.Contains(other, site) })
		}
		lines = AddOnce(lines, fmt.Sprint(slices.DeleteFunc(slices.Clone(stack), isCommon)))
	}
	return fmt.Sprint(kinds), fmt.Sprint(lines)
}

// commandOf returns the shape of a request without its key. The locks of a database's sessions are alike, whichever statement takes them.
func commandOf(r *runner.Run, q *evidence.Request, e evidence.Effect) string {
	if e.Claim.Traits.Expiry == evidence.SessionEnd {
		return fmt.Sprint(q.LeavesTransactionOpen)
	}
	key, _ := withAnyID(r, e.Key)
	return strings.ReplaceAll(q.Shape, " "+evidence.Family(strings.ReplaceAll(key, "*", "#")), "")
}
