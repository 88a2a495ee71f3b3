package explore

import (
	"cmp"
	"slices"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
)

// assess has a run judged, and adds it to the current experiment.
func (w *worker) assess(r *run) {
	report := &w.result.Report
	w.result.runs = append(w.result.runs, r)
	w.count(r)
	for _, phrase := range r.Phrases {
		w.matched.Store(phrase, true)
	}
	for _, what := range r.Unsupported {
		report.addGap(unsupportedGap(what))
	}
	w.describeMisses(r, report)
	for _, omission := range r.Omissions {
		report.addGap(Gap{What: omission.What, Reason: omission.Reason})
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
			if len(r.Faults) > 0 && w.result.class != nil {
				crash.Cause = w.result.class.Test.Title
			} else if len(r.Faults) == 0 {
				crash.Telling = r.firstHold(func(h *evidence.Hold) bool { return h.Client == p.Name }) != nil
			}
			report.addCrash(crash)
		}
	}
	if r.distorted() {
		return
	}
	w.describeRivalsLogin(r)
	if w.Program.Unmarked && r.Faultless() && slices.ContainsFunc(r.Overlaps(), judge.Overlap.MayBeShared) {
		report.addGap(Gap{What: "mutual exclusion", Blocking: true,
			Reason: "several clients are in the lock's key at once; log markers, with mode=read or permits=N if the lock is shared"})
	}
	for _, check := range r.Checks {
		if reason := r.WhyUnchecked(check); reason != "" && !r.unfinished {
			report.addGap(checkGap(r, check, reason))
		}
	}
	r.harms = judge.Judge(r.Run)
	for _, v := range rules.Explain(r.Run, r.harms) {
		r.buggy = r.buggy || v.Level == rules.Error || r.Control != nil && !v.Lint
		w.noteFinding(r, v)
	}
}

// count adds a run to the report's numbers.
func (w *worker) count(r *run) {
	if w.order > 0 || w.Shard.No <= 1 { // Every shard repeats the discovery.
		w.result.Runs++
		if r.err != nil || r.unfinished {
			w.result.Incomplete++
		}
	}
}

func checkGap(r *run, check *evidence.Process, reason string) Gap {
	gap := Gap{What: "--check " + check.Path, Reason: reason, Output: check.Output, Blocking: r.Faultless()}
	if !gap.Blocking {
		gap.What += " (after some faults)"
	}
	return gap
}

func failureGap(r *run) Gap {
	for _, p := range slices.Concat(r.Processes, r.Checks) {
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
	case r.distorted():
		return "the program used something that is not simulated"
	case r.harms.Undecided() && !r.buggy:
		return "two clients may have held the lock, but the requests cannot tell; log markers"
	}
	return reasons[experiment.Run{Harmful: harmOf(r.harms).Any(), Unfinished: r.unfinished, Missed: r.missed, Contended: r.contended}.Flaw()]
}

// isLimit reports whether the harm of a run would also come to a program without its bugs.
func (r *run) isLimit() bool { return r.harms.ByDesign() && !r.followsBug }

// account adds the runs of the finished experiment to the row of its fault.
func (w *worker) account(x job) {
	kind, runs := x.fault, w.result.runs
	for _, r := range runs {
		if r.untested() == "" && (r.ShowsWeakGuard(r.harms, w.solo.Run) || kind == nil && r.harms.Damaged() && r.buggy) {
			w.result.GuardFailed = true
		}
	}
	if kind == nil || x.counts != nil {
		if i := slices.IndexFunc(runs, func(r *run) bool { return r.unfinished }); i >= 0 {
			w.result.addGap(Gap{What: "some long outages and recoveries", Reason: reasons[experiment.Unfinished]})
		}
	}
	if x.counts != nil {
		runs = slices.DeleteFunc(slices.Clone(runs), func(r *run) bool { return !x.counts(r) || r.untested() != "" })
	}
	if kind == nil || len(runs) == 0 {
		return
	}
	row := Row{Fault: kind.Test.ID, Title: kind.Test.Title}
	for _, r := range runs {
		if r.untested() != "" {
			continue
		}
		row.Tested, row.Buggy = 1, row.Buggy || r.buggy
		w.result.Guarded = w.result.Guarded || r.RejectedStaleWrite() || w.sessionLock && w.solo.WritesInLockSession()
		row.Reissue, row.LostCommits = cmp.Or(row.Reissue, w.reissueIn(r)), row.LostCommits || r.harms.LostCommits()
		if !harmOf(r.harms).Any() {
			continue
		}
		harm := Row{Harm: harmOf(r.harms), WithoutBug: r.isLimit(), Example: Example{r.source, w.order}}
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

func harmOf(harms judge.Harms) experiment.Harm {
	return experiment.Harm{TwoHolders: harms.TwoHolders(), Damaged: harms.Damaged(), Repeated: harms.Repeated()}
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
		remaining[m.Name] = harmOf(judge.Judge(r.Run))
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
