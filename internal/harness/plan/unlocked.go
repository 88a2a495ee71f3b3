package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// UnlockedWork returns experiments for the runs in which a line does a holder's work without the lock: the first for each client
// and kind of fault. Only another client can show whether that matters, so one does its work just before each such write.
func (t *Planner) UnlockedWork(first []Outcome) (experiments []Experiment) {
	seen := map[string]bool{}
	for _, result := range first {
		for _, r := range result.Runs {
			if !r.IsWhole() || r.Buggy || len(r.Case.Turns) > 0 || r.Case.Again > 0 {
				continue
			}
			previous := map[string]*evidence.Request{}
			for _, q := range r.Requests {
				if runner.ClientIndex(q.Client) < 0 || !q.Received.Happened() {
					continue
				}
				before := previous[q.Client]
				previous[q.Client] = q
				if before == nil || !q.Has(evidence.Write) || !r.LacksLock(q) {
					continue
				}
				if kind := fmt.Sprint(q.Signature(), q.Client, kindsOf(r.Case.Faults)); !seen[kind] {
					seen[kind] = true
					experiments = append(experiments, Experiment{run: func(w *tester) { w.overtakeWrite(r, before) }})
				}
			}
		}
	}
	return experiments
}

func kindsOf(faults []fault.Fault) (kinds []fault.Kind) {
	for _, f := range faults {
		kinds = append(kinds, f.Action.Kind)
	}
	return kinds
}

// overtakeWrite lets a new rival do its work while a client waits for the reply to a request of a run.
func (w *tester) overtakeWrite(r *runner.Run, q *evidence.Request) {
	c, client := r.Case, runner.ClientIndex(q.Client)
	hitsRival := func(f fault.Fault) bool { return strings.Contains(f.String(), runner.ClientName(1)) }
	if client == 0 && !slices.ContainsFunc(c.Faults, hitsRival) {
		c.Starts = c.Starts[:1]
	}
	c.Extra = c.Extra || len(c.Starts) > 1
	c = w.WithRivals(c, "", q.Executed.At+2*runner.Hop)
	wait := process.HoldBack{Request: q.Number, For: q.Executed.At - q.Sent.At + 2*w.Baseline.Work + runner.ShortPause, Pauses: true}
	asks := func(x *evidence.Request) bool { return x.Client == q.Client && r.IsLockRequest(x) }
	if i := slices.IndexFunc(r.Requests, asks); client > 0 && i >= 0 { // The rival may have to wait as long for the lock.
		wait.For += max(0, q.Sent.At-r.Requests[i].Sent.At)
	}
	c.HoldBacks, c.Horizon = []runner.HoldBack{{Client: client, HoldBack: wait}}, c.Horizon+wait.For+w.Tail
	w.Try(c)
}

// OldReleases returns experiments for the runs in which a late release deletes a key of its sender's next hold: the first
// for each line and number of deleted keys. A new rival comes at that moment.
func OldReleases(first []Outcome) (experiments []Experiment) {
	seen := map[string]bool{}
	for _, result := range first {
		for _, r := range result.Runs {
			for _, h := range r.Holds {
				hit := slices.DeleteFunc(slices.Clone(h.Claims), func(c *evidence.Claim) bool { return !c.HitByOldRelease() })
				if len(hit) == 0 || !r.IsWhole() || r.Buggy {
					continue
				}
				last := slices.MaxFunc(hit, func(a, b *evidence.Claim) int { return a.Ended.Seq - b.Ended.Seq })
				if kind := fmt.Sprint(last.EndedBy.Signature(), len(hit)); !seen[kind] {
					seen[kind] = true
					experiments = append(experiments, Experiment{run: func(w *tester) { w.addRivalAt(r.Case, last.Ended.At+runner.Hop) }})
				}
			}
		}
	}
	return experiments
}

func (w *tester) addRivalAt(c runner.Case, arrival time.Duration) {
	later := w.WithRivals(c, "", arrival)
	later.Extra, later.Horizon = true, max(c.Horizon, later.Horizon)
	w.Try(later)
}
