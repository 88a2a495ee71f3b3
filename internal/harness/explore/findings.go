package explore

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/simulator/linearizability"
)

// call is a request or a marker, reduced to its purpose and its stack.
type call struct {
	purpose string
	stack   []guest.Site
}

func callsOf(log *evidence.Log) []call {
	var calls []call
	for _, r := range log.Requests {
		if len(r.Effects) > 0 {
			calls = append(calls, call{r.Shape, r.Caller.Stack})
		}
	}
	for _, m := range log.Markers {
		calls = append(calls, call{m.Verb, m.Caller.Stack})
	}
	return calls
}

// locate returns the user's code behind a violation, the line to blame first.
func (w *worker) locate(r *run, v rules.Violation) []guest.Site {
	var blamed call
	switch {
	case v.Request != nil && len(v.Request.Caller.Stack) > 0:
		blamed = call{v.Request.Shape, v.Request.Caller.Stack}
	case v.Marker != nil:
		blamed = call{v.Marker.Verb, v.Marker.Caller.Stack}
	case v.Request != nil: // A library sent it on its own, so the nearest marker has to do.
		for _, m := range r.Markers {
			if m.Client == v.Request.Client && m.Before(v.Request.Sent) {
				blamed = call{m.Verb, m.Caller.Stack}
			}
		}
	}
	others := callsOf(r.Log)
	if w.solo != nil {
		others = append(others, callsOf(w.solo.Log)...)
	}
	return skipWrappers(blamed, others)
}

// skipWrappers drops the innermost frames that a call shares with calls for
// another purpose from elsewhere, such as a helper that sends every command.
func skipWrappers(c call, others []call) []guest.Site {
	skip := 0
	for _, other := range others {
		shared := 0
		for shared < min(len(c.stack), len(other.stack)) && c.stack[shared] == other.stack[shared] {
			shared++
		}
		// One line can have several purposes, as the call of a library does.
		alsoFromHere := func(x call) bool { return x.purpose == other.purpose && slices.Equal(x.stack, c.stack) }
		if shared > skip && shared < len(c.stack) && other.purpose != c.purpose && !slices.ContainsFunc(others, alsoFromHere) {
			skip = shared
		}
	}
	return c.stack[skip:]
}

// describeFindings minimizes the example of each finding and writes its timeline. It reports false if an
// interruption has left some as they were found.
func (t *testbed) describeFindings(report *Report) (finished bool) {
	w := t.newWorker()
	defer w.runner.Close()
	for _, f := range report.Findings {
		t.announce(f)
	}
	if len(report.Findings) > 0 {
		t.enter(Minimizing)
	}
	finished = untilLeft(func() {
		w.minimizeFindings(report)
		for _, row := range report.Rows {
			if row.Any() {
				w.confirm(row.Case, report)
			}
		}
	})
	for i := range report.Findings {
		w.describe(&report.Findings[i])
	}
	return finished
}

func (w *worker) minimizeFindings(report *Report) {
	if runtime, ok := w.Program.Runtime.(guest.Inferring); ok {
		defer runtime.UseTrueClocks()()
	}
	for i := range report.Findings {
		f := &report.Findings[i]
		if f.seen = w.reproduce(f, f.Case); f.seen == nil {
			report.addGap(replayGap(f))
			continue
		}
		experiment.Minimize(f.Case, func(c Case) bool {
			// A wrong belief needs no second holder, but one shows why it matters.
			keepRival := f.Verdict == judge.Belief && !f.Lint && len(f.seen.Overlaps()) > 0
			again := w.reproduce(f, c)
			if again == nil || keepRival && len(again.Overlaps()) == 0 {
				return false
			}
			f.seen = again
			return true
		}, dropOne)
		w.confirmWithoutPreload(f, report)
	}
}

// confirmWithoutPreload repeats the example of a finding as its replay will run.
func (w *worker) confirmWithoutPreload(f *Finding, report *Report) {
	if w.Program.Preload != "" {
		plain := *w
		plain.subject = new(*w.subject)
		plain.Program.Preload = ""
		w = &plain
		f.seen = w.reproduce(f, f.seen.source)
	}
	if f.seen == nil {
		report.addGap(replayGap(f))
		return
	}
	w.confirm(f.seen.source, report)
}

func replayGap(f *Finding) Gap {
	return Gap{What: "the replay of " + f.Rule, Reason: "the program is not deterministic", Blocking: true}
}

// describe fills in a finding from the run that shows it, if there is one.
func (w *worker) describe(f *Finding) {
	if f.seen == nil {
		return
	}
	r, v := f.seen.run, f.seen.Violation
	f.Case, f.Detail, f.Fix, f.Timeline, f.seen = r.source, v.Detail+missedIn(r), v.Fix, timeline(r, v), nil
	if stack := w.locate(r, rules.Violation{Request: v.Related}); len(stack) > 0 && stack[0] != f.Site() {
		f.Related = &Related{stack[0], v.Relation}
	}
	if f.Fix == "" && w.solo != nil && len(w.solo.Holds) > 0 {
		f.Fix = w.solo.Holds[0].Traits().Fixes[f.Rule]
	}
}

// confirm has porcupine check the promise verdict of a run that is reported.
func (w *worker) confirm(c Case, report *Report) {
	r := w.simulate(&w.Target, c, maxEvents)
	if r.err == nil {
		_, r.err = linearizability.Check(w.runner.World().History(), r.promise)
	}
	if r.err != nil {
		report.addGap(failureGap(r))
	}
}

// reproduce runs a case, and returns nil unless it shows the finding.
func (w *worker) reproduce(f *Finding, c Case) *sighting {
	if r := w.examine(c, maxEvents); r.err == nil {
		for _, v := range rules.Explain(r.Run, judge.Judge(r.Run)) {
			if v.Level == f.Level && f.same(&Finding{Rule: v.Rule.Name, Stack: w.locate(r, v)}) {
				return &sighting{r, v}
			}
		}
	}
	return nil
}

// dropOne drops the first fault that a case does not need, or else its last client.
func dropOne(c Case, try func(Case) bool) {
	for i := range c.Faults {
		without := c
		if without.Faults = experiment.Without(c.Faults, i); try(without) {
			return
		}
	}
	if len(c.Starts) > 1 {
		c.Starts = c.Starts[:len(c.Starts)-1]
		try(c)
	}
}
