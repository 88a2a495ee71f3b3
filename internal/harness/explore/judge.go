package explore

import (
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/rules"
)

// judge applies the rules to a run, and adds it to the current experiment.
func (w *worker) judge(r *run) {
	report := &w.result.Report
	w.result.runs = append(w.result.runs, r)
	if w.order > 0 || w.Shard.No <= 1 { // Every shard repeats the discovery.
		report.Runs++
		if r.err != nil || r.unfinished {
			report.Incomplete++
		}
	}
	for _, phrase := range r.Phrases {
		w.matched.Store(phrase, true)
	}
	for _, what := range r.Unsupported {
		report.addGap(Gap{What: what, Reason: "it is not simulated", Blocking: true})
	}
	for _, need := range r.Requirements {
		report.addGap(requirementGap(need))
	}
	if r.err != nil {
		report.addGap(failureGap(r))
		return
	}
	for _, p := range r.Processes {
		if p.Exit.Crashed {
			crash := Crash{Client: p.Name, Output: p.Output, Runs: 1, Example: Example{r.source, w.order}}
			if len(r.Faults) > 0 && w.class != nil {
				crash.Cause = w.class.Test.Title
			} else if len(r.Faults) == 0 {
				crash.Telling = r.firstHold(func(h *evidence.Hold) bool { return h.Client == p.Name }) != nil
			}
			report.addCrash(crash)
		}
	}
	if len(r.Unsupported) > 0 {
		return // The program got an answer that a real server would not give.
	}
	if w.Program.Unmarked && len(r.Faults) == 0 && slices.ContainsFunc(r.Overlaps(), rules.Overlap.MayBeShared) {
		report.addGap(Gap{What: "mutual exclusion", Blocking: true,
			Reason: "several clients are in the lock's key at once; log markers, with mode=read or permits=N if the lock is shared"})
	}
	for _, v := range rules.Check(r.Run) {
		if v.Level == rules.Error && v.Until.Before(r.firstBug) {
			r.firstBug = v.Until
		}
		report.addFinding(Finding{Rule: v.Rule.Name, Level: v.Level, Stack: w.locate(r, v), Example: Example{r.source, w.order}})
	}
}

func failureGap(r *run) Gap {
	for _, p := range r.Processes {
		if p.Exit.Err != nil {
			return Gap{What: "runs in which the program was stopped", Reason: p.Exit.Err.Error(), Output: p.Output, Blocking: true}
		}
	}
	message, _, _ := strings.Cut(r.err.Error(), "\n")
	output := append([]string{message}, r.source.Faults.Lines()...)
	return Gap{What: "runs that failed", Reason: "the simulator failed", Output: output, Blocking: true}
}

var reasons = map[experiment.Flaw]string{
	experiment.Unfinished:  "the run did not finish within its limit of events",
	experiment.FaultMissed: "the program did not reach the place of the fault",
	experiment.NoContender: "no second client contended for the same lock while it mattered",
}

// untested returns why a run says nothing about its fault, or "".
func (r *run) untested() string {
	switch {
	case r.err != nil:
		return "the run failed"
	case len(r.Unsupported) > 0:
		return "the program used something that is not simulated"
	case r.breaksLock() && !r.buggy() && !r.LockTaken():
		return "two clients may have held the lock, but the requests cannot tell; log markers"
	}
	return reasons[experiment.Run{Harmful: r.harmful(), Unfinished: r.unfinished, Missed: r.missed, Contended: r.contended}.Flaw()]
}

// breaksLock reports whether a run has two holders or damaged data.
func (r *run) breaksLock() bool { return r.damaged || len(r.Overlaps()) > 0 }

func (r *run) harmful() bool { return r.breaksLock() || r.RepeatsDeclaredEffect() }

// isLimit reports whether the harm of a run would also come to a program without its bugs.
func (w *worker) isLimit(r *run) bool {
	if r.breaksLock() {
		return r.LockTaken() && r.harmedBeforeBug() && !r.followsBug
	}
	return !r.buggy() && !w.repeatsWithoutFault
}

// showsWeakGuard reports whether a run shows that the store's refusal of some stale write proves nothing.
func (r *run) showsWeakGuard() bool {
	// A fault of a server may defeat a sound guard, for example by resetting its counter.
	onlyTiming := !slices.ContainsFunc(r.Faults, func(e history.Event) bool {
		a := fault.Recorded(e.Value)
		return a.Kind != fault.KindDelay && (a.Kind != fault.KindPause || !r.hasClient(a.Target))
	})
	return r.damaged && onlyTiming || r.passedOnForeignLock() || r.acceptedUncheckedWrite() || len(r.FencedOut()) > 0
}

func (r *run) hasClient(name string) bool {
	return slices.ContainsFunc(r.Processes, func(p *evidence.Process) bool { return p.Name == name })
}

func (r *run) buggy() bool { return r.firstBug.Happened() }

// harmedBeforeBug reports whether the harm of a harmful run cannot be the result of a bug.
func (r *run) harmedBeforeBug() bool {
	return !r.buggy() || slices.ContainsFunc(r.Overlaps(), func(o rules.Overlap) bool { return o.Later.From.Before(r.firstBug) })
}

// rejectedStaleWrite reports whether the store refused a write of a client that
// no longer had the lock.
func (r *run) rejectedStaleWrite() bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return q.Hold != nil && r.IsRefusedWrite(q) && !q.Hold.LiveAt(q.Executed)
	})
}

// passedOnForeignLock reports whether the store accepted a write that checks the
// lock, while another client had the lock and the writer did not.
func (r *run) passedOnForeignLock() bool {
	return slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		if q.Hold == nil || !q.WritesData() || !r.Protects(q) || q.Hold.LiveAt(q.Executed) {
			return false
		}
		checked := func(c *evidence.Claim) bool {
			return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Read && e.Key == c.Key })
		}
		return slices.ContainsFunc(r.Holds, func(h *evidence.Hold) bool {
			return h.Client != q.Client && h.Lock == q.Hold.Lock && h.LiveAt(q.Executed) && slices.ContainsFunc(h.Claims, checked)
		})
	})
}

// acceptedUncheckedWrite reports whether a client without the lock has written to a key after the next holder,
// and has neither been checked by the store nor seen any data since. A guard on other writes does not cover that one.
func (r *run) acceptedUncheckedWrite() bool {
	checked := func(e evidence.Effect) bool { return e.Kind == evidence.Read || e.Conditional }
	for i, stale := range r.Requests {
		if stale.Hold == nil || !stale.WritesData() || stale.Hold.LiveAt(stale.Executed) || !r.Protects(stale) {
			continue
		}
		for _, q := range slices.Backward(r.Requests[:i+1]) {
			if q.Client == stale.Client && (q == stale || !r.IsLockRequest(q)) && slices.ContainsFunc(q.Effects, checked) {
				break
			}
			newer := q.Hold != nil && q.Hold.Lock == stale.Hold.Lock && stale.Hold.From.Before(q.Hold.From)
			if newer && q.Client != stale.Client && q.Executed.Before(stale.Executed) && writeSameKey(q, stale) {
				return true
			}
		}
	}
	return false
}

func writeSameKey(a, b *evidence.Request) bool {
	return slices.ContainsFunc(a.Effects, func(x evidence.Effect) bool {
		same := func(y evidence.Effect) bool { return y.Kind == evidence.Write && y.Key == x.Key }
		return x.Kind == evidence.Write && slices.ContainsFunc(b.Effects, same)
	})
}

// writesInLockSession reports whether all protected writes use the connection
// that holds their lock. The server cannot commit those once the lock is lost.
func (r *run) writesInLockSession() bool {
	return !slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		sameSession := func(c *evidence.Claim) bool {
			return c.Traits.Expiry == evidence.SessionEnd && c.Request.Connected == q.Connected
		}
		return r.Protects(q) && (q.Hold == nil || !slices.ContainsFunc(q.Hold.Claims, sameSession))
	})
}

// account adds the runs of the finished experiment to the row of its fault.
func (w *worker) account(x job) {
	kind, runs := x.fault, w.result.runs
	for _, r := range runs {
		if r.untested() == "" && (r.showsWeakGuard() || kind == nil && r.damaged && r.buggy()) {
			w.result.GuardFailed = true
		}
	}
	if kind == nil || x.damageOnly {
		if i := slices.IndexFunc(runs, func(r *run) bool { return r.unfinished }); i >= 0 {
			w.result.addGap(Gap{What: "some long outages and recoveries", Reason: reasons[experiment.Unfinished]})
		}
		runs = slices.DeleteFunc(slices.Clone(runs), func(r *run) bool { return !r.damaged || r.untested() != "" })
	}
	if kind == nil || len(runs) == 0 {
		return
	}
	row := Row{Fault: kind.Test.ID, Title: kind.Test.Title}
	for _, r := range runs {
		if r.untested() != "" {
			continue
		}
		row.Tested, row.Buggy = 1, row.Buggy || r.buggy()
		w.result.Guarded = w.result.Guarded || r.rejectedStaleWrite() || w.sessionLock && w.solo.writesInLockSession()
		if !r.harmful() {
			continue
		}
		harm := Row{Harm: harmOf(r), WithoutBug: w.isLimit(r), Example: Example{r.source, w.order}}
		if harm.Buggy = !harm.WithoutBug; harm.WithoutBug {
			harm.Mitigated = w.mitigate(kind, r)
		}
		row.merge(harm)
	}
	if row.Tested == 0 {
		row.Count(runs[len(runs)-1].untested(), 1)
	}
	w.result.addRow(row)
}

func harmOf(r *run) experiment.Harm {
	return experiment.Harm{TwoHolders: len(r.Overlaps()) > 0, Damaged: r.damaged, Repeated: r.RepeatsDeclaredEffect()}
}

// mitigate repeats a harmful run with each mitigation, and returns the harm that remains.
func (w *worker) mitigate(kind *experiment.Class, harmful *run) map[string]experiment.Harm {
	remaining := map[string]experiment.Harm{}
	for _, m := range w.Mitigations {
		if !slices.Contains(m.Faults, kind) {
			continue
		}
		target := w.Target
		m.Apply(&target)
		r := w.simulate(&target, harmful.source, w.eventLimit())
		if r.err != nil || r.unfinished {
			r = harmful // It was not shown to help.
		}
		remaining[m.Name] = harmOf(r)
	}
	return remaining
}

func requirementGap(need evidence.Requirement) Gap {
	reason := "the program uses " + need.Feature + ", which needs " + need.Server
	if need.RefusedBy != "" {
		return Gap{What: "the program on " + need.RefusedBy, Reason: reason, Blocking: true}
	}
	return Gap{What: "servers before " + need.Server, Reason: reason + "; state your version with --redis-version"}
}
