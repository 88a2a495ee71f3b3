package explore

import (
	"slices"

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
	if runtime, ok := w.Program.Runtime.(guest.Impatient); ok { // A loop in one run must not cost the example from another.
		runtime.ForgiveLoops()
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
		if f.Random == 0 { // The search has minimized its own.
			w.minimize(f, dropOne)
		}
		w.confirmWithoutShortcuts(f, report)
	}
}

// minimize simplifies the example of a finding for as long as that breaks the same property. A planned experiment is made
// for one rule. But a random case has faults that it does not need, and without those its finding may get another name.
func (w *worker) minimize(f *findings.Finding, passes ...experiment.Pass[runner.Case]) {
	var beside findings.Report
	if f.Random > 0 {
		beside.Findings = w.findingsIn(f.Seen.Run)
	}
	isRenamed := func(other findings.Finding) bool {
		alike := other.Verdict == f.Verdict && other.Level == f.Level && other.Lint == f.Lint && w.isBug(other) == w.isBug(*f)
		return f.Random > 0 && alike && !beside.Has(&other)
	}
	// A far longer run is no simpler example. Without its kill, an endless copy would work all through the day that its rival waits.
	bound := min(runner.MaxEvents, 10*f.Seen.Events+runner.MaxEvents/100)
	experiment.Minimize(f.Case, func(c runner.Case) bool {
		r := w.runner.Examine(&w.Target, c, bound)
		if r.Unfinished && bound < runner.MaxEvents {
			return false
		}
		// A wrong belief needs no second holder, but one shows why it matters.
		if f.Verdict == judge.Belief && !f.Lint && len(f.Seen.Overlaps()) > 0 && len(r.Overlaps()) == 0 {
			return false
		}
		all := w.findingsIn(r)
		i := slices.IndexFunc(all, f.IsRepeatedBy)
		if i < 0 {
			i = slices.IndexFunc(all, isRenamed)
		}
		if i >= 0 && f.Random > 0 {
			all[i].Order, all[i].Random = f.Order, f.Random
			*f = all[i]
		} else if i >= 0 {
			f.Seen = all[i].Seen
		}
		return i >= 0
	}, passes...)
}

func (w *worker) findingsIn(r *runner.Run) (all []findings.Finding) {
	if r.Err == nil && !r.IsDistorted() {
		for _, v := range violationsIn(r, judge.Judge(r.Run)) {
			all = append(all, w.findingOf(r, v))
		}
	}
	return all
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
	f.Detail += w.RedeliveryIn(r) + discover.AgeIn(r) + r.Case.Approach.Sentence()
	f.Program, f.Library = findings.ProgramOf(r, v), findings.LocateInLibrary(r, w.SoloRuns(), v.Request)
	f.Race, f.Picture = findings.RaceOf(r, w.SoloRuns(), v), findings.PictureOf(r, w.SoloRuns(), v)
	stack := findings.Locate(r, w.SoloRuns(), rules.Violation{Request: v.Related, Related: v.Request, Race: v.Race})
	if len(stack) > 0 && stack[0] != f.Site() {
		f.Related = &findings.Related{Site: stack[0], Role: v.Relation}
	}
	if w.Solo != nil {
		f.Fix = findings.FixFor(v, r.Holds, w.Solo.Holds)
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
	all := w.findingsIn(w.runner.Examine(&w.Target, c, runner.MaxEvents))
	if i := slices.IndexFunc(all, f.IsRepeatedBy); i >= 0 {
		return all[i].Seen
	}
	return nil
}
