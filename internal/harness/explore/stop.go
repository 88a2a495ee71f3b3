package explore

import (
	"slices"

	"locksim/internal/harness/rules"
)

// This file is about what a test shows while it runs, and how it ends early.

// Phase is a stage of a test, in words for the user.
type Phase string

// The phases, in their order.
const (
	SettingUp  Phase = "running the set-up"
	Starting   Phase = "starting the program"
	Learning   Phase = "finding the lock"
	Injecting  Phase = "injecting faults"
	Minimizing Phase = "minimizing the findings"
)

func (s *session) enter(phase Phase) {
	if s.Phase != nil {
		s.Phase(phase)
	}
}

// sighting is the run in which a finding was seen.
type sighting struct {
	*run
	rules.Violation
}

// noteFinding adds a violation to the current experiment, and announces a bug the first time that it shows.
func (w *worker) noteFinding(r *run, v rules.Violation) {
	f := Finding{Rule: v.Rule.Name, Level: v.Level, Verdict: v.Verdict, Lint: v.Lint, Mechanism: v.Mechanism,
		Stack: w.locate(r, v), Example: Example{r.source, w.order}, seen: &sighting{r, v}}
	w.result.addFinding(f)
	if !w.FailFast { // That discards the experiments behind the first bug, so only its report says what to announce.
		w.announce(f)
	}
}

func (s *session) announce(f Finding) {
	if s.Found == nil || !s.isBug(f) {
		return
	}
	if _, known := s.announced.LoadOrStore([2]any{f.Rule, f.Site()}, true); !known {
		if f.seen != nil {
			f.Detail = f.seen.Detail
		}
		s.Found(f)
	}
}

func (s *session) isBug(f Finding) bool {
	return f.Level == rules.Error && !slices.Contains(s.Allow, f.Rule)
}

// failsFast reports whether a test has to end with what a report holds.
func (s *session) failsFast(report *Report) bool {
	return s.FailFast && slices.ContainsFunc(report.Findings, s.isBug)
}

// isOver reports whether a test has been interrupted, or fails fast.
func (s *session) isOver(report *Report) bool { return s.ctx.Err() != nil || s.failsFast(report) }

// departure is the panic with which a worker leaves steps that each need the one before.
type departure struct{}

// leaveIfInterrupted ends the steps of the enclosing [untilLeft] if the test has been interrupted.
func (w *worker) leaveIfInterrupted() {
	if w.ctx.Err() != nil {
		panic(departure{})
	}
}

// untilLeft runs some steps, and reports whether they have come to their end.
func untilLeft(steps func()) (finished bool) {
	defer func() {
		if r := recover(); r != nil && r != (departure{}) {
			panic(r)
		}
	}()
	steps()
	return true
}

// stopGap says why a test has ended early.
func (s *session) stopGap() Gap {
	reason := "--fail-fast stops at the first bug"
	if s.ctx.Err() != nil {
		reason = "interrupted"
	}
	return Gap{What: "the remaining faults", Reason: reason, Blocking: true}
}

// inBackground runs some steps on a worker of their own, and returns a function that waits for them.
// They see the subject as it is now, and must leave their results in variables of the caller.
func (t *testbed) inBackground(steps func(*worker)) (wait func()) {
	w := t.newWorker()
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer w.runner.Close()
		untilLeft(func() { steps(w) })
	}()
	return func() { <-done }
}
