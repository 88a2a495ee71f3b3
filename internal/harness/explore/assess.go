package explore

import (
	"cmp"
	"fmt"
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// assess has a run judged, and adds it to the current experiment.
func (w *worker) assess(r *runner.Run) {
	if w.ctx.Err() != nil {
		return
	}
	report := &w.result.Report
	w.result.Outcome.Runs = append(w.result.Outcome.Runs, r)
	w.count(r)
	for _, phrase := range r.Phrases {
		w.matched.Store(phrase, true)
	}
	for _, what := range r.Unsupported {
		report.AddGap(findings.UnsupportedGap(what))
	}
	w.DescribeMisses(r, report)
	w.DescribeExcused(r, report)
	for _, omission := range r.Omissions {
		report.AddGap(w.omissionGap(r, omission))
	}
	for _, need := range r.Requirements {
		report.AddGap(requirementGap(need))
	}
	if r.Err != nil {
		report.AddGap(findings.FailureGap(r))
		return
	}
	for i, p := range r.Processes {
		if p.Exit.Crashed {
			crash := findings.Crash{Client: p.Name, Output: p.Output, Example: w.exampleOf(r)}
			if i == slices.IndexFunc(r.Processes, hasCrashed) {
				crash.Runs = 1
			}
			if len(r.Faults) > 0 && w.result.Class != nil {
				crash.Cause = w.result.Class.Test.Title
				if w.result.Class == experiment.Contention { // A reply that is held back beyond a timeout counts as a delay.
					crash.Cause = r.Faults[0].Value
				}
			} else if len(r.Faults) == 0 {
				crash.Telling = r.FirstHold(func(h *evidence.Hold) bool { return h.Client == p.Name }) != nil
			}
			report.AddCrash(crash)
		}
	}
	if r.IsDistorted() {
		return
	}
	w.DescribeRivalsLogin(r, report)
	if w.Program.Unmarked && r.Faultless() && slices.ContainsFunc(r.Overlaps(), judge.Overlap.MayBeShared) {
		report.AddGap(runner.Gap{What: "mutual exclusion", Blocking: true,
			Reason: "several clients are in the lock's key at once; log markers, with mode=read or permits=N if the lock is shared"})
	}
	for _, check := range r.Checks {
		if reason := r.WhyUnchecked(check); reason != "" && !r.Unfinished {
			report.AddGap(checkGap(r, check, reason))
		}
	}
	r.Harms = judge.Judge(r.Run)
	for _, v := range violationsIn(r, slices.DeleteFunc(slices.Clone(r.Harms), w.isPremature)) {
		r.Buggy = r.Buggy || v.Level == rules.Error && !v.Limit || r.Control != nil && !r.Case.Controlled && !v.Lint
		r.Buggy = r.Buggy || r.Case.Callers.Advisory
		r.Warned = r.Warned || v.Level == rules.Warning && !v.Lint && !v.Rule.Inherent
		w.noteFinding(r, v)
	}
	report.Stuck = report.Stuck || r.Harms.LosePermit() || r.Harms.KeepOut()
	report.NoteRaces(r)
	w.DescribeMasked(r, report)
	if !r.Buggy && r.OnlyJitters() && w.hangs(r) {
		report.AddGap(runner.Gap{What: "why a copy never exits after contention", Faults: []string{experiment.Contention.Test.ID},
			Reason: "it exits when it is alone, so it may have missed a wake-up", Assumption: "a copy may wait for ever"})
	}
	if r.LosesLaterWork() && w.result.Class != nil {
		report.AddGap(runner.Gap{What: "the harm of work that is lost when a copy ends after its response",
			Reason: "no other copy takes over its timeouts; store the deadline, and let a timer poll for it",
			Faults: []string{experiment.Kill.Test.ID, w.result.Class.Test.ID}, Assumption: "work after a response may be lost"})
	}
	if r.Comparison.Unresolved && !r.Buggy && !r.DamagesData() {
		report.AddGap(unresolvedGap(w.result.Class))
	}
}

// unresolvedGap keeps a fault from being called harmless on the strength of a run that was not compared. The class may be nil.
func unresolvedGap(class *experiment.Class) runner.Gap {
	gap := runner.Gap{What: "the outcome of some races", Reason: "no serial run can stand for them, so only lost updates were looked for"}
	if class != nil {
		gap.Faults = []string{class.Test.ID}
	}
	return gap
}

// count adds a run to the report's numbers.
func (w *worker) count(r *runner.Run) {
	if w.order > 0 || w.Shard.No <= 1 { // Every shard repeats the discovery.
		w.result.Report.Runs++
		if len(r.Case.HoldBacks) > 0 && len(r.Case.Faults) == 0 {
			w.result.Interleavings++
		}
		if r.Err != nil || r.Unfinished {
			w.result.Incomplete++
		}
	}
}

func checkGap(r *runner.Run, check *evidence.Process, reason string) runner.Gap {
	gap := runner.Gap{What: "--check " + check.Path, Reason: reason, Output: check.Output, Blocking: r.Faultless()}
	if !gap.Blocking {
		gap.What += " (after some faults)"
	}
	return gap
}

// account adds the runs of the finished experiment to the row of its fault.
func (w *worker) account(x plan.Experiment) {
	kind, runs := x.Class, w.result.Outcome.Runs
	for _, r := range runs {
		if r.WhyUntested() == "" {
			w.noteGuard(r, kind)
		}
	}
	if kind == nil || x.Counts != nil {
		if i := slices.IndexFunc(runs, func(r *runner.Run) bool { return r.Unfinished }); i >= 0 {
			w.result.AddGap(runner.Gap{What: "some long outages and recoveries", Reason: runner.Reasons[experiment.Unfinished]})
		}
	}
	if x.Counts != nil {
		runs = slices.DeleteFunc(slices.Clone(runs), func(r *runner.Run) bool { return !x.Counts(r) || r.WhyUntested() != "" })
	}
	if kind == nil || len(runs) == 0 {
		return
	}
	row := findings.Row{Fault: kind.Test.ID, Title: kind.Test.Title, Bounds: plan.Bounds(w.Profile, kind)}
	for _, r := range runs {
		if r.WhyUntested() != "" {
			continue
		}
		row.Tested, row.Buggy = 1, row.Buggy || r.Buggy
		row.Warned, row.Crashed = row.Warned || r.Warned, row.Crashed || slices.ContainsFunc(r.Processes, hasCrashed)
		row.Hung = row.Hung || w.hangs(r)
		w.result.Guarded = w.result.Guarded || r.RejectedStaleWrite()
		row.Reissue, row.LostCommits = cmp.Or(row.Reissue, w.reissueIn(r)), row.LostCommits || r.Harms.LostCommits()
		if !runner.HarmOf(r.Harms).Any() {
			continue
		}
		harm := findings.Row{Harm: runner.HarmOf(r.Harms), WithoutBug: r.IsLimit(), Example: w.exampleOf(r)}
		harm.InSession = w.SessionLock && w.Solo.WritesInLockSession(w.Program.Judges) && r.WritesInLockSession(w.Program.Judges)
		if harm.Buggy = !harm.WithoutBug; harm.WithoutBug {
			harm.Mitigated = w.mitigate(kind, r)
		}
		w.result.NoteDamage(r)
		row.Add(harm)
	}
	if row.Tested == 0 {
		row.Count(runs[len(runs)-1].WhyUntested(), 1)
	}
	w.result.AddRow(row)
}

// noteGuard records that a run of some class, which may be nil, shows a hole in the store's guard against stale writes.
func (w *worker) noteGuard(r *runner.Run, kind *experiment.Class) {
	if r.ShowsWeakGuard(r.Harms, w.Solo.Run) || kind == nil && r.Harms.Damaged() && r.Buggy {
		w.result.GuardFailed = true
	} else if write := r.OutdatedOverwrite(w.Solo.Run); write != nil {
		w.result.GuardFailed = true
		w.result.AddGap(runner.Gap{What: "the harm of a stale write that follows a new read", Output: write.Quote(),
			Reason: "it replaces a later holder's value by an older one, so no fence stops it; compare with a version that is read " +
				"before the work, or with a token that rises with every grant"})
	}
}

func hasCrashed(p *evidence.Process) bool { return p.Exit.Crashed }

// mitigate repeats a harmful run with each mitigation, and returns the harm that remains.
func (w *worker) mitigate(kind *experiment.Class, harmful *runner.Run) map[string]experiment.Harm {
	remaining := map[string]experiment.Harm{}
	for _, m := range w.Mitigations {
		if !slices.Contains(m.Faults, kind) {
			continue
		}
		target := w.Target
		m.Apply(&target)
		r := w.runner.Simulate(&target, harmful.Case, w.EventLimit())
		if w.runner.Compare(&target, r); r.Err != nil || r.Unfinished {
			r = harmful // It was not shown to help.
		}
		remaining[m.Name] = runner.HarmOf(judge.Judge(r.Run))
	}
	return remaining
}

func requirementGap(need evidence.Requirement) runner.Gap {
	reason := "the program uses " + need.Feature + ", which needs " + need.Server
	if need.RefusedBy != "" {
		return runner.Gap{What: findings.OnOlderServer + need.RefusedBy, Reason: reason, Blocking: true}
	}
	return runner.Gap{What: "servers before " + need.Server, Reason: reason + "; state your version with --redis-version"}
}

// assessDiscovery judges the runs of a discovery.
func (t *testbed) assessDiscovery(found discover.Result, report *findings.Report) {
	w := t.newWorker()
	defer w.runner.Close()
	for _, r := range found.ToCount {
		w.count(r)
	}
	for _, r := range found.ToJudge {
		w.Profile = found.ProfileOf(r.Case)
		if r.IsWhole() && len(r.Trace().LostUpdates()) > 0 { // The comparison decides their level, and a replay makes it.
			w.runner.Compare(&w.Target, r)
		}
		w.assess(r)
	}
	if found.OutputShown {
		w.result.Crash = nil
	}
	report.Merge(&w.result.Report)
}

// Observe runs a case of the current experiment without judging it.
func (w *worker) Observe(c runner.Case, bound int) *runner.Run {
	return w.runner.Simulate(&w.Target, c, bound)
}

// Try runs a case and has it judged as a part of the current experiment.
func (w *worker) Try(c runner.Case) *runner.Run { return w.TryWithin(c, w.EventLimit()) }

// TryWithin is Try for at most some events.
func (w *worker) TryWithin(c runner.Case, bound int) *runner.Run {
	c.Checked = len(w.Checks) > 0 && !c.Extra && !w.Callers.AreVaried()
	r := w.runner.Examine(&w.Target, c, bound)
	w.assess(r)
	return r
}

// reissueIn returns the token that a run has granted twice, or nil.
func (w *worker) reissueIn(r *runner.Run) *findings.Reissue {
	token, first, second := r.ReissuedToken()
	if first == nil {
		return nil
	}
	return &findings.Reissue{Order: w.order, Text: fmt.Sprintf("a token is granted twice (%s and %s both get %s from %s)",
		first.Client, second.Client, token.Value, token.Counter)}
}
