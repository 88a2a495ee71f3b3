package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var crashesAfterRelease = Rule{
	Name:    "crashes-after-release",
	Level:   Error,
	Summary: "the program uses its lock after the release, and crashes",
	Doc: `Running alone and without faults, the program releases its lock, sends a request for it that the
server refuses, and dies of the reply.

A crash because the lock is busy, or because a fault has taken it away, is accepted.`,
	Causes: []string{"a renewal timer that outlives the release", "a second release"},
	Fix:    "release once, stop the renewal first, and give each job a lock object of its own.",
	risks:  judge.Progress,
	lint:   lintCrashesAfterRelease,
}

func lintCrashesAfterRelease(run *judge.Run) []Violation {
	if len(run.Processes) != 1 || !run.Faultless() || !run.Processes[0].Exit.Crashed {
		return nil
	}
	var release, refused *evidence.Request
	for _, q := range run.Requests {
		onLock := func(kind evidence.EffectKind) bool {
			return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == kind && run.LockKeys.Match(e.Key) })
		}
		switch {
		case onLock(evidence.Grant):
			release, refused = nil, nil
		case onLock(evidence.Remove):
			release, refused = q, nil
		case release != nil && onLock(evidence.Read) && !q.Has(evidence.Write, evidence.Renew):
			refused = q
		}
	}
	died := run.Processes[0].Ended
	if refused == nil || !refused.Received.Happened() || refused.Received.At != died.At {
		return nil
	}
	// If the work has gone on meanwhile, the bug is the early release, and the crash follows from it.
	if slices.ContainsFunc(run.Writes(nil), func(w *evidence.Request) bool { return release.Sent.Before(w.Sent) && run.LacksLock(w) }) {
		return nil
	}
	return []Violation{{Request: refused, Related: release, Relation: "the release", Until: died, Detail: fmt.Sprintf(
		"%s uses its lock %s after releasing it, is refused, and crashes.", refused.Client, Duration(refused.Sent.At-release.Sent.At))}}
}
