package explore

import (
	"context"
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// This file is about what a test shows while it runs, and how it ends early.

// The phases that follow those of the discovery.
const (
	Interleaving discover.Phase = "interleaving the operations"
	Injecting    discover.Phase = "injecting faults"
	Searching    discover.Phase = "searching at random"
	Minimizing   discover.Phase = "minimizing the findings"
)

func (s *session) enter(phase discover.Phase) {
	if s.Phase != nil {
		s.Phase(phase)
	}
}

// noteFinding adds a violation to the current experiment, and announces a bug the first time that it shows.
func (w *worker) noteFinding(r *runner.Run, v rules.Violation) {
	f := w.findingOf(r, v)
	w.result.AddFinding(f)
	// FailFast discards the experiments behind the first bug, so only its report says what to announce. The search shrinks first.
	if !w.FailFast && f.Random == 0 {
		w.announce(f)
	}
}

func (w *worker) findingOf(r *runner.Run, v rules.Violation) findings.Finding {
	f := findings.Finding{Rule: v.Rule.Name, Level: v.Level, Verdict: v.Verdict, Lint: v.Lint, Mechanism: v.Mechanism, Limit: v.Limit,
		Stack: findings.Locate(r, w.SoloRuns(), v), Example: w.exampleOf(r), Seen: &findings.Occurrence{Run: r, Violation: v},
		Harmed: findings.HarmedBy(v)}
	if w.Collection != nil {
		f.NameHandler(w.SoloRuns())
	}
	return f
}

func (w *worker) exampleOf(r *runner.Run) findings.Example {
	return findings.Example{Case: r.Case, Order: w.order, Random: w.randomCase()}
}

func (s *session) announce(f findings.Finding) {
	if s.Found == nil || !s.isBug(f) {
		return
	}
	if _, known := s.announced.LoadOrStore([3]any{f.Rule, f.Site(), f.Handler}, true); !known {
		if f.Seen != nil {
			f.Detail = f.Seen.Detail
		}
		s.Found(f)
	}
}

func (s *session) isBug(f findings.Finding) bool {
	return f.Level == rules.Error && !f.Limit && !slices.Contains(s.Allow, f.Rule)
}

// failsFast reports whether a test has to end with what a report holds.
func (s *session) failsFast(report *findings.Report) bool {
	return s.FailFast && slices.ContainsFunc(report.Findings, s.isBug)
}

func (s *session) isOutOfTime() bool { return s.Time != nil && s.Time.Err() != nil }

// whileTimeLasts returns a context that ends with the test's own, and with its time.
func (s *session) whileTimeLasts() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(s.ctx)
	if s.Time == nil {
		return ctx, cancel
	}
	if s.isOutOfTime() { // AfterFunc would let some work begin.
		cancel()
	}
	forget := context.AfterFunc(s.Time, cancel)
	return ctx, func() { forget(); cancel() }
}

// isOver reports whether a test has been interrupted, is out of time, or fails fast.
func (s *session) isOver(report *findings.Report) bool {
	return s.ctx.Err() != nil || s.isOutOfTime() || s.failsFast(report)
}

// stopGap says why a test has ended early.
func (s *session) stopGap() runner.Gap {
	reason := "--fail-fast stops at the first bug"
	if s.ctx.Err() != nil {
		reason = "interrupted"
	} else if s.isOutOfTime() {
		reason = "the time of --for is over"
	}
	return runner.Gap{What: "the remaining faults", Reason: reason, Blocking: true}
}
