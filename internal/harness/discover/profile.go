package discover

import (
	"slices"
	"time"

	"locksim/faults"
	"locksim/internal/base/httpfile"
	"locksim/internal/fault"
	"locksim/internal/harness/runner"
)

// Profile is a target, with the options that discovery has chosen for its program, and what the program does without faults.
// Only discovery changes one.
type Profile struct {
	runner.Target
	// Solo is a run of c1 alone, late enough for others to arrive before it.
	Solo *runner.Run
	// Contenders holds the same for c2 and c3, started at time 0. Their timing
	// differs if the program draws random delays.
	Contenders [2]*runner.Run
	// Contended is the solo run with rivals that find the lock taken.
	Contended *runner.Run
	// Twins is the solo run with a rival that sets out together with c1. It is nil unless the two then draw the same token.
	Twins *runner.Run
	// InSeries is a run in which c2 works after c1 has finished, or nil.
	InSeries *runner.Run
	// Operations holds what is raced: each against itself and each other.
	Operations []Operation
	// AgedRaces holds what is raced instead in a profile of [Result.Aged], and Sweeps the same for timers.
	AgedRaces []AgedRace
	Sweeps    []SweepRace
	// CatchesUp means that its scheduler would take too long to go through the ticks that it misses in a day.
	CatchesUp bool
	// Joint means that it is made of several roles, and has no solo run of its own: Solo is that of one of them.
	Joint bool
	// Share says which faults are planned for it.
	Share Share
	// Lease is the baseline's lease, or defaultLease.
	Lease time.Duration
	// Tail is how long a run goes on after its fault and its last arrival.
	Tail time.Duration
	// Tick is when the timer of a program that follows the wall clock, such as a
	// cron job, fires in the solo run. It is 0 for any other program.
	Tick time.Duration
	// HeadStart is how much sooner than alone a rival reaches the lock if c1 has run before it.
	HeadStart time.Duration
	// Rivals is the number of clients that contend with a holder.
	Rivals int
	// LockServers are the machines that have granted the lock.
	LockServers []string
	// Consensus means that lockServers is a whole consensus group, its first leader first.
	Consensus bool
	// Stepwise means that a fault can leave its work half done, and CanTimeOut that a pause is such a fault.
	Stepwise, CanTimeOut bool
	// SessionLock means that each of the program's locks ends with its connection.
	SessionLock bool
	// Abilities says for each machine which faults it can have.
	Abilities map[string]faults.Can
	// Restarts holds the ways in which each server's process can end and come back.
	Restarts map[string][]fault.Mode

	// otherRoles holds the solo runs of all raced operations, if the profile is that of one.
	otherRoles []*runner.Run
}

// snapshot returns a copy that the rest of the discovery does not change.
func (s *Profile) snapshot() *Profile {
	own := *s
	own.Baseline = new(*s.Baseline)
	return &own
}

// SoloRuns returns the runs in which the program, or one of its operations, is alone.
func (s *Profile) SoloRuns() (runs []*runner.Run) {
	if s.Solo != nil {
		runs = append(runs, s.Solo)
	}
	for _, o := range s.Operations {
		runs = append(runs, o.Alone)
	}
	return append(runs, s.otherRoles...)
}

// after returns the joint profile of a collection with a preparation, and without operations.
func (s *Profile) after(preparation runner.Preparation) *Profile {
	own := *s
	own.Preparation, own.Operations = preparation, nil
	own.Series = runner.NewSeries(own.Target, s.Series.Start, s.Series.Slot, s.Series.Tail)
	own.Series.Prompt = s.Series.Prompt
	return &own
}

// With returns it for varied callers. The first does the same work as before, so the solo runs still hold.
func (s *Profile) With(callers runner.Callers) *Profile {
	varied := s.snapshot()
	varied.Callers, varied.Baseline.Spec.Locks = callers, callers.Widen(s.Baseline.Spec.Locks)
	own := varied.after(s.Preparation)
	own.Operations = s.Operations
	return own
}

// TemplatesOf returns the requests of an operation, and those of its prelude.
func (s *Profile) TemplatesOf(o Operation) (own, prelude []httpfile.Template) {
	program := s.Titled(o.Program)
	for position, text := range program.Requests {
		if position < program.Prelude {
			prelude = append(prelude, httpfile.ParseTemplate(text))
		} else if slices.Contains(o.Positions, position) {
			own = append(own, httpfile.ParseTemplate(text))
		}
	}
	return own, prelude
}

// Sends reports whether any of those matches.
func (s *Profile) Sends(o Operation, matches func(httpfile.Template) bool) bool {
	return slices.ContainsFunc(slices.Concat(s.TemplatesOf(o)), matches)
}

// CallersDiffer reports whether each caller of an operation may be another user.
func (s *Profile) CallersDiffer(o Operation) bool {
	return s.Titled(o.Program).Prelude > 0 || s.Sends(o, httpfile.Template.NamesCaller)
}

// CanRepeat reports whether an operation can be made to work once more at any time.
func (s *Profile) CanRepeat(o Operation) bool {
	return s.Baseline.Spec.Finite() && s.Tick == 0 && len(s.Titled(o.Program).Jobs) == 0
}

// CanRedo is [Profile.CanRepeat] if a new copy may do the work. Each copy of a worker gets the jobs of the set-up.
func (s *Profile) CanRedo(o Operation) bool {
	return s.CanRepeat(o) || s.Baseline.Spec.Finite() && s.Tick == 0 && len(o.Positions) == 0 && len(s.Titled(o.Program).Fetches) > 0
}

// RepeatsBefore returns the steps in which other callers repeat an earlier operation, before c1 does its own.
//
// A further visitor of c1 is the same user as c2's, and needs no boot. Each visitor has idempotency keys of its own, but there is no
// time for many to log in.
func (s *Profile) RepeatsBefore(own, earlier Operation, repeats int) (steps []runner.Step) {
	for i := range repeats {
		client, visitor := 0, 1+i
		switch {
		case len(earlier.Positions) == 0:
			client, visitor = 2+i, 0
		case own.Program != earlier.Program:
			client = 2
		}
		if s.Titled(earlier.Program).Prelude > 0 {
			visitor = min(visitor, 1)
		}
		for _, step := range earlier.StepsOn(client) {
			step.Visitor = visitor
			steps = append(steps, step)
		}
	}
	return steps
}
