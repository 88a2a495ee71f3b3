// Package findings is what a test of a program has found: its bugs with their lines and timelines, what each fault does,
// and what was not tested. Shard files store a [Report] as JSON, so the names of its fields are a file format.
package findings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// Report is the outcome of a test, or of one shard of it. Shard files store it
// as JSON, so its field names are a file format.
type Report struct {
	// Planner is the plannerVersion that made it. It is 0 in the shards of 5dc75cf.
	Planner int `json:",omitempty"`
	// Program is the program's name in a script, with the options that discovery chose.
	Program string
	// Roles holds the same for each [runner.Target.Role], and Operations the requests that were raced.
	Roles      []string `json:",omitempty"`
	Operations []string `json:",omitempty"`
	// Rivals holds the same as Program for each other program.
	Rivals []string `json:",omitempty"`
	// Preparer is the same for the [runner.Target.Preparer]. It is empty, and Collection nil, unless a collection was raced.
	Preparer   string      `json:",omitempty"`
	Collection *Collection `json:",omitempty"`
	// WantedServer names a database that the program needs and the target lacks, or is "".
	WantedServer string `json:"-"`
	// Fingerprint identifies what the program did when it ran alone.
	Fingerprint string
	Lock        Lock
	Findings    []Finding
	Rows        []Row
	// Crash is the first crash of the program, or nil.
	Crash *Crash
	Gaps  []runner.Gap
	// Runs counts the judged runs, and Incomplete those that did not finish.
	Runs, Incomplete int
	// Interleavings counts those of them in which two operations were interleaved.
	Interleavings int `json:",omitempty"`
	// Search is nil unless there was a random one. Its schedules are among the Runs.
	Search *Search `json:",omitempty"`
	// Guarded means that the store was seen to refuse a stale write.
	Guarded bool
	// GuardFailed means that the store was also seen to accept one, so Guarded proves nothing.
	GuardFailed bool `json:",omitempty"`
	// Damaged holds the family or table of each key that a fault has left wrong, and "" if that is not always known.
	Damaged []string `json:",omitempty"`
	// Recovery is the longest that a killed client's lock stayed taken.
	Recovery time.Duration
	// Stuck means that after some kill, nobody got the lock again.
	Stuck bool
	// LockMap is nil if the discovery has not finished, and in the shards of earlier releases.
	LockMap *LockMap `json:",omitempty"`
	// Raced says, by the [PairID] of the operations that have run at once, whether their outcome could always be compared.
	Raced map[string]bool `json:",omitempty"`
}

// PlannerVersion is raised when the checks or the numbering of the experiments change.
const PlannerVersion = 51

// Lock describes the lock under test. Keys and Data hold one key of each family.
type Lock struct {
	Keys     []string      `json:"keys"`
	Data     []string      `json:"data"`
	TTL      time.Duration `json:"ttl_ns"`
	Inferred bool          `json:"inferred"`
	// Permits is the largest capacity of a semaphore among them, or 0.
	Permits int `json:"permits,omitempty"`
	// Ignored holds the keys that are written, and that no check looks at.
	Ignored []string `json:"ignored,omitempty"`
	// Once holds the patterns of the effects that must not repeat.
	Once []string `json:"once,omitempty"`
}

// Join adds the lock of another operation.
func (l *Lock) Join(other Lock) {
	join := func(keys, more []string) []string {
		return slices.Concat(keys, slices.DeleteFunc(slices.Clone(more), func(key string) bool { return slices.Contains(keys, key) }))
	}
	l.Keys, l.Data, l.Ignored = join(l.Keys, other.Keys), join(l.Data, other.Data), join(l.Ignored, other.Ignored)
	l.Permits = max(l.Permits, other.Permits)
	l.TTL, l.Inferred, l.Once = max(l.TTL, other.TTL), l.Inferred || other.Inferred, join(l.Once, other.Once)
}

// Example is a run that shows something.
type Example struct {
	Case runner.Case
	// Order is the position of its experiment. Of equal examples the first counts,
	// so that the report does not depend on processors or shards.
	Order int
	// Random is the number of the random search's case that has found it, or 0.
	Random int `json:",omitempty"`
}

// Finding is a rule that is broken at one line.
type Finding struct {
	Rule string
	// Level replaces that of the rule, unless it is empty.
	Level rules.Level `json:",omitempty"`
	// Verdict, Lint and Mechanism are those of its [rules.Violation].
	Verdict   judge.Verdict `json:",omitempty"`
	Lint      bool          `json:",omitempty"`
	Mechanism string        `json:",omitempty"`
	// Stack holds the line to blame and its callers. It may be empty.
	Stack []guest.Site
	// Library is the result of [LocateInLibrary].
	Library *guest.Site `json:",omitempty"`
	// Program is the title of the program that has run that line, if the test has several.
	Program string `json:",omitempty"`
	// Requests holds the titles of those in a race, if its whole stack sends several statements. If it does so for
	// other requests too, Handler identifies the blamed one, and tells the findings of the line apart.
	Requests []string `json:",omitempty"`
	Handler  string   `json:",omitempty"`
	// Related is another line that takes part in the bug, or nil.
	Related  *Related `json:",omitempty"`
	Detail   string
	Timeline []Step
	// Race is the evidence of a wrong outcome, or nil.
	Race *Race `json:",omitempty"`
	// Picture is nil unless it is a race between operations.
	Picture *Picture `json:",omitempty"`
	// Harmed holds the [Datum.ID] of what it has harmed in any run.
	Harmed []string `json:",omitempty"`
	// Limit is that of its [rules.Violation].
	Limit bool `json:",omitempty"`
	// Fix replaces the rule's usual remedy, unless it is empty.
	Fix string `json:",omitempty"`
	Example

	// Seen is nil once the finding has been described.
	Seen *Occurrence `json:"-"`
}

// Related is a line, with its part in a finding.
type Related struct {
	guest.Site
	Role string `json:"role"`
}

// Site returns the line to blame, or the zero Site.
func (f *Finding) Site() guest.Site {
	if len(f.Stack) == 0 {
		return guest.Site{}
	}
	return f.Stack[0]
}

// refines reports whether f is another finding with more frames. A library that sends a command again from
// its own thread, as after a reconnect, leaves only those that started the thread.
func (f *Finding) refines(other *Finding) bool {
	if len(other.Requests) > 0 { // A generic handler has the outer frames of all others.
		return false
	}
	inner := len(f.Stack) - len(other.Stack)
	return f.Rule == other.Rule && f.Level == other.Level && len(other.Stack) > 0 && inner > 0 && slices.Equal(f.Stack[inner:], other.Stack)
}

// covers reports whether f is an overlap without a fault, and another finding the same bug by another name: a racy
// acquire also overwrites the other holder's key, and what needs no fault also happens with one. The shards of earlier
// releases have no mechanisms, and had every stale write for such a consequence.
func (f *Finding) covers(other *Finding) bool {
	withFault := other.Rule == rules.OverlapAfterFault || other.Rule == rules.StaleWrite
	return f.Rule == rules.OverlapWithoutFault &&
		(withFault && f.Mechanism == other.Mechanism || other.Rule == rules.ReleasesForeignLock && f.Site() == other.Site())
}

func (f *Finding) Same(other *Finding) bool {
	return f.Rule == other.Rule && f.Site() == other.Site() && f.Handler == other.Handler
}

// IsRepeatedBy reports whether another finding is the same, and as grave.
func (f *Finding) IsRepeatedBy(other Finding) bool {
	return f.Same(&other) && f.Level == other.Level && f.Limit == other.Limit
}

// Row is what one kind of fault did.
type Row struct {
	Fault, Title string
	// Coverage counts the places at which it was tested, and the others by reason.
	experiment.Coverage
	experiment.Harm
	// Buggy means that some run broke an error-level rule. WithoutBug means that the harm is a
	// limit of the design. Otherwise it comes from a bug.
	Buggy, WithoutBug bool
	// Warned means that some run shows a harm which is only a warning, and Crashed that a copy has crashed in one.
	Warned  bool `json:",omitempty"`
	Crashed bool `json:",omitempty"`
	// Hung means that some run has left a copy waiting for ever.
	Hung bool `json:",omitempty"`
	// Bounds holds the conditions under which the fault is no worse than in its runs.
	Bounds []string `json:",omitempty"`
	// InSession means that wherever it gave two holders, each wrote only on the connection that had its lock.
	InSession bool `json:",omitempty"`
	// Example shows damage if any run does.
	Example
	// Mitigated holds the harm that remains with each mitigation that was tried.
	Mitigated map[string]experiment.Harm
	// LostCommits means that it has lost protected writes that were committed.
	LostCommits bool `json:",omitempty"`
	// Reissue is the first token that it has granted twice, or nil.
	Reissue *Reissue `json:",omitempty"`
}

func (r *Row) Add(other Row) {
	r.Merge(other.Coverage)
	r.Buggy, r.LostCommits = r.Buggy || other.Buggy, r.LostCommits || other.LostCommits
	r.Warned, r.Crashed, r.Hung = r.Warned || other.Warned, r.Crashed || other.Crashed, r.Hung || other.Hung
	r.Bounds = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Bounds, other.Bounds)))) // The order of shards must not matter.
	if other.Reissue != nil && (r.Reissue == nil || other.Reissue.Order < r.Reissue.Order) {
		r.Reissue = other.Reissue
	}
	// Harm through a bug must not be mixed into a limit.
	if other.WithoutBug && !r.WithoutBug {
		r.Harm, r.Mitigated = experiment.Harm{}, nil
	} else if r.WithoutBug && !other.WithoutBug {
		return
	}
	if other.Any() && (!r.Any() || other.Damaged && !r.Damaged || other.Damaged == r.Damaged && other.Order < r.Order) {
		r.Example = other.Example
	}
	if other.TwoHolders {
		r.InSession = other.InSession && (r.InSession || !r.TwoHolders)
	}
	r.Harm, r.WithoutBug = r.Or(other.Harm), r.WithoutBug || other.WithoutBug
	if r.Mitigated == nil {
		r.Mitigated = map[string]experiment.Harm{}
	}
	for name, harm := range other.Mitigated {
		r.Mitigated[name] = r.Mitigated[name].Or(harm)
	}
}

// Crash is a panic or an uncaught exception of the program.
type Crash struct {
	Client string
	Output []string
	Runs   int
	// Cause is the title of the fault that led to it, or "".
	Cause string `json:",omitempty"`
	// Telling means that no fault did, and that the process had got its lock. Other crashes are
	// mostly errors, or a busy lock, that the program lets pass on purpose.
	Telling bool `json:",omitempty"`
	Example
}

// Merge adds the report of another experiment or shard.
func (r *Report) Merge(other *Report) {
	if other.Program != "" {
		if r.Program != "" && r.Planner != other.Planner {
			r.AddGap(runner.Gap{What: "some experiments", Blocking: true,
				Reason: "the shards come from different releases of simrun, which test differently; run them all with one"})
		}
		r.Program, r.Lock, r.Planner, r.Roles, r.Operations = other.Program, other.Lock, other.Planner, other.Roles, other.Operations
		r.Rivals, r.Preparer, r.Collection = other.Rivals, other.Preparer, other.Collection
	}
	for _, f := range other.Findings {
		r.AddFinding(f)
	}
	for _, row := range other.Rows {
		r.AddRow(row)
	}
	if other.Crash != nil {
		r.AddCrash(*other.Crash)
	}
	for _, gap := range other.Gaps {
		r.AddGap(gap)
	}
	r.Runs, r.Incomplete = r.Runs+other.Runs, r.Incomplete+other.Incomplete
	r.Interleavings += other.Interleavings
	if other.Search != nil {
		r.Search = cmp.Or(r.Search, &Search{})
		r.Search.Add(other.Search)
	}
	r.LockMap = cmp.Or(r.LockMap, other.LockMap)
	for pair, compared := range other.Raced {
		r.addRace(pair, compared)
	}
	r.addDamaged(other.Damaged...)
	r.GuardFailed = r.GuardFailed || other.GuardFailed
	r.Guarded, r.Stuck, r.Recovery = r.Guarded || other.Guarded, r.Stuck || other.Stuck, max(r.Recovery, other.Recovery)
}

func (r *Report) AddFinding(f Finding) {
	r.AddHarm(&f)
	if i := slices.IndexFunc(r.Findings, func(known Finding) bool { return known.Same(&f) }); i < 0 {
		r.Findings = append(r.Findings, f)
	} else if known := &r.Findings[i]; cmp.Or(known.weight()-f.weight(), f.Order-known.Order) < 0 {
		f.Harmed = known.Harmed
		r.Findings[i] = f
	}
}

// Has reports whether a finding would add nothing but another example.
func (r *Report) Has(f *Finding) bool {
	return slices.ContainsFunc(r.Findings, func(known Finding) bool { return known.Same(f) && known.weight() >= f.weight() })
}

// weight is higher for a bug than for a limit of the design that fails the test, and lowest for a warning.
func (f *Finding) weight() int {
	switch {
	case f.Level == rules.Warning:
		return 0
	case f.Limit:
		return 1
	}
	return 2
}

// TargetOf returns a prepared target with the options that a case of the report has run with.
func (r *Report) TargetOf(target runner.Target, c runner.Case) (runner.Target, error) {
	names := append(slices.Clip(r.Rivals), r.Program)
	if c.Role > 0 && c.Role <= len(r.Roles) {
		names = append(names, r.Roles[c.Role-1])
	}
	for _, name := range names {
		program, err := target.Named(name)
		if err != nil {
			return target, err
		}
		target = target.Leading(program)
	}
	var err error
	target.Preparer, err = target.Named(r.Preparer)
	return target, err
}

func (r *Report) AddRow(row Row) {
	position := func(row Row) int { return experiment.ByTestID(row.Fault).Position() }
	i, found := slices.BinarySearchFunc(r.Rows, row, func(a, b Row) int { return position(a) - position(b) })
	if !found {
		r.Rows = slices.Insert(r.Rows, i, Row{Fault: row.Fault, Title: row.Title})
	}
	r.Rows[i].Add(row)
}

// AddCrash keeps the first crash and counts the others.
func (r *Report) AddCrash(crash Crash) {
	runs := crash.Runs
	if r.Crash != nil {
		runs += r.Crash.Runs
	}
	if r.Crash == nil || crash.Telling && !r.Crash.Telling || crash.Telling == r.Crash.Telling && crash.Order < r.Crash.Order {
		r.Crash = &crash
	}
	r.Crash.Runs = runs
}

// AddGap adds a gap once. What is missing is listed once too, as needed if any run has needed it.
// A gap that several runs have concerns the faults of them all.
func (r *Report) AddGap(gap runner.Gap) {
	i := slices.IndexFunc(r.Gaps, func(known runner.Gap) bool { return known.What == gap.What && cause(known) == cause(gap) })
	if i < 0 {
		r.Gaps = append(r.Gaps, gap)
		return
	}
	kept, other := r.Gaps[i], gap
	if !kept.Blocking && (other.Blocking || len(other.Faults) > len(kept.Faults)) {
		kept, other = other, kept
	}
	if slices.ContainsFunc(other.Faults, func(id string) bool { return !slices.Contains(kept.Faults, id) }) {
		kept.Faults = slices.Compact(slices.Sorted(slices.Values(slices.Concat(kept.Faults, other.Faults))))
	}
	r.Gaps[i] = kept
}

// FindingsOf returns the findings of a rule in a stable order, each bug once.
func (r *Report) FindingsOf(rule string) []Finding {
	findings := slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool {
		return f.Rule != rule || slices.ContainsFunc(r.Findings, func(other Finding) bool { return other.covers(&f) || other.refines(&f) })
	})
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(a.Order-b.Order, strings.Compare(a.Site().String(), b.Site().String()), strings.Compare(a.Handler, b.Handler))
	})
	return findings
}

// NotTested returns all gaps, those of the table's rows included. The test is
// inconclusive if a fault that the rules depend on could not be tested anywhere.
func (r *Report) NotTested() []runner.Gap {
	var gaps []runner.Gap
	for _, row := range r.Rows {
		class := experiment.ByTestID(row.Fault)
		essential := class != nil && class.Test.Essential
		for _, untested := range row.Untested {
			what, reason := row.Phrase(), untested.Reason
			if row.Tested > 0 {
				what += fmt.Sprintf(" (at %d of %d places)", untested.Runs, row.Tested+untested.Runs)
			}
			i := slices.IndexFunc(gaps, func(g runner.Gap) bool { return g.Reason == reason })
			if i < 0 {
				i, gaps = len(gaps), append(gaps, runner.Gap{What: what, Reason: reason})
			} else {
				gaps[i].What += ", " + what
			}
			gaps[i].Blocking = gaps[i].Blocking || essential && row.Tested == 0
		}
	}
	return slices.Concat(r.Gaps, gaps)
}

// Phrase returns the row's title for use inside a sentence.
func (r *Row) Phrase() string {
	first := min(1, len(r.Title))
	return strings.ToLower(r.Title[:first]) + r.Title[first:]
}

// Reissue is a fencing token that two clients were granted.
type Reissue struct {
	// Text says which, as a clause.
	Text string
	// Order is that of an [Example].
	Order int
}

// Occurrence is the run in which a finding was seen.
type Occurrence struct {
	*runner.Run
	rules.Violation
}
