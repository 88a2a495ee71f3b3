package explore

import (
	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/linearizability"
)

// describeFindings minimizes the example of each finding and writes its timeline. It reports false if an
// interruption has left some as they were found.
func (s *session) describeFindings(found discover.Result, report *findings.Report) (finished bool) {
	w := (&testbed{session: s, Profile: found.Profile}).newWorker()
	defer w.runner.Close()
	for _, f := range report.Findings {
		s.announce(f)
	}
	if len(report.Findings) > 0 {
		s.enter(Minimizing)
	}
	w.minimizeFindings(found, report)
	for _, row := range report.Rows {
		if w.Profile = found.ProfileOf(row.Case); row.Any() {
			w.confirm(row.Case, report)
		}
	}
	for i := range report.Findings {
		w.Profile = found.ProfileOf(report.Findings[i].Case)
		w.describe(&report.Findings[i])
	}
	return s.ctx.Err() == nil
}

func (w *worker) minimizeFindings(found discover.Result, report *findings.Report) {
	if runtime, ok := w.Program.Runtime.(guest.Inferring); ok {
		defer runtime.UseTrueClocks()()
	}
	for i := range report.Findings {
		f := &report.Findings[i]
		if w.Profile = found.ProfileOf(f.Case); !w.repeat(f, f.Case, report) {
			continue
		}
		experiment.Minimize(f.Case, func(c runner.Case) bool {
			// A wrong belief needs no second holder, but one shows why it matters.
			keepRival := f.Verdict == judge.Belief && !f.Lint && len(f.Seen.Overlaps()) > 0
			again := w.reproduce(f, c)
			if again == nil || keepRival && len(again.Overlaps()) == 0 {
				return false
			}
			f.Seen = again
			return true
		}, dropOne)
		w.confirmWithoutShortcuts(f, report)
	}
}

// confirmWithoutShortcuts repeats the example of a finding as its replay will run.
func (w *worker) confirmWithoutShortcuts(f *findings.Finding, report *findings.Report) {
	if w.Program.Shortcuts.Any() {
		plain := *w
		plain.Profile = new(*w.Profile)
		plain.Program.Shortcuts = process.Shortcuts{}
		w = &plain
		if !w.repeat(f, f.Seen.Case, report) {
			return
		}
	}
	w.confirm(f.Seen.Case, report)
}

// repeat runs the example of a finding again, and reports whether that shows it. An interruption leaves the finding as it is.
func (w *worker) repeat(f *findings.Finding, c runner.Case, report *findings.Report) bool {
	again := w.reproduce(f, c)
	if w.ctx.Err() != nil {
		return false
	}
	if f.Seen = again; again == nil {
		report.AddGap(runner.Gap{What: "the replay of " + f.Rule, Reason: "the program is not deterministic", Blocking: true})
	}
	return again != nil
}

// describe fills in a finding from the run that shows it, if there is one.
func (w *worker) describe(f *findings.Finding) {
	if f.Seen == nil {
		return
	}
	r, v := f.Seen.Run, f.Seen.Violation
	f.Case, f.Detail, f.Fix, f.Timeline, f.Seen = r.Case, v.Detail+discover.MissedIn(r), v.Fix, findings.Timeline(r, v), nil
	f.Race = findings.RaceOf(r, w.SoloRuns(), v)
	stack := findings.Locate(r, w.SoloRuns(), rules.Violation{Request: v.Related, Related: v.Request, Race: v.Race})
	if len(stack) > 0 && stack[0] != f.Site() {
		f.Related = &findings.Related{Site: stack[0], Role: v.Relation}
	}
	if f.Fix == "" && w.Solo != nil && len(w.Solo.Holds) > 0 {
		f.Fix = w.Solo.Holds[0].Traits().Fixes[f.Rule]
	}
}

// confirm has porcupine check the promise verdict of a run that is reported.
func (w *worker) confirm(c runner.Case, report *findings.Report) {
	r := w.runner.Simulate(&w.Target, c, runner.MaxEvents)
	if r.Err == nil {
		_, r.Err = linearizability.Check(w.runner.World().History(), r.Promise)
	}
	if r.Err != nil && w.ctx.Err() == nil {
		report.AddGap(findings.FailureGap(r))
	}
}

// reproduce runs a case, and returns nil unless it shows the finding.
func (w *worker) reproduce(f *findings.Finding, c runner.Case) *findings.Occurrence {
	if r := w.runner.Examine(&w.Target, c, runner.MaxEvents); r.Err == nil {
		for _, v := range rules.Explain(r.Run, judge.Judge(r.Run)) {
			if v.Level == f.Level && v.Limit == f.Limit && f.Same(&findings.Finding{Rule: v.Rule.Name, Stack: findings.Locate(r, w.SoloRuns(), v)}) {
				return &findings.Occurrence{Run: r, Violation: v}
			}
		}
	}
	return nil
}

// dropOne drops the first fault that a case does not need, or else its last hold-back, or its last client.
func dropOne(c runner.Case, try func(runner.Case) bool) {
	for i := range c.Faults {
		without := c
		if without.Faults = experiment.Without(c.Faults, i); try(without) {
			return
		}
	}
	if without := c; len(c.HoldBacks) > 0 {
		if without.HoldBacks = c.HoldBacks[:len(c.HoldBacks)-1]; try(without) {
			return
		}
	}
	if len(c.Starts) > 1 {
		c.Starts = c.Starts[:len(c.Starts)-1]
		try(c)
	}
}
