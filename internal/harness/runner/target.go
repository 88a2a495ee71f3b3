package runner

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/base/httpfile"
	"locksim/internal/base/timesheet"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/internal/simulator/database"
	"locksim/models"
)

// SharesBoots reports whether start times delay only the triggers of the copies.
func (t *Target) SharesBoots() bool { return t.TriggerDelay > 0 }

func (t *Target) Forks() bool {
	runtime, ok := t.Program.Runtime.(guest.Forking)
	return ok && runtime.Forks()
}

// MaxParallel returns how many runs may take place at once, or 0 for any number.
func (t *Target) MaxParallel() (most int) {
	for _, p := range t.Programs() {
		if limited, ok := p.Runtime.(guest.Limited); ok && limited.MaxParallel() > 0 {
			most = min(limited.MaxParallel(), cmp.Or(most, limited.MaxParallel()))
		}
	}
	return most
}

// Target is a program and the deployment that it runs against.
type Target struct {
	Program process.Program
	// Others holds the rivals: the other programs of the deployment. If there are any, each program has a title.
	Others []process.Program
	// Setup holds the programs that prepare the servers, in order.
	Setup []process.Program
	// Checks holds the programs that say after each run whether the data is right.
	Checks []process.Program
	// System provides the servers. The program brings its own lock.
	System    models.System
	Resources []models.Resource
	// OtherTraffic means that a scripted client of System can stand for the
	// unrelated writes that decide what a power loss leaves on disk.
	OtherTraffic bool
	// Evicts means that System has an eviction policy for a full memory.
	Evicts bool
	// FailoverHint is added to the reason why failover was not tested.
	FailoverHint string
	// OtherURL sets PostgreSQL's URL in the spelling that some clients insist on, or is "".
	OtherURL string
	// Once matches the effects that must happen at most once without faults.
	Once evidence.Patterns
	// Raced means that each request of the program after its prelude is an operation that can happen beside any other.
	Raced bool
	// Collection is nil unless those are one.
	Collection *Collection
	// Gaps holds what cannot be tested in this deployment.
	Gaps []Gap
	// OwnIndexes holds the tables with a unique index that every run begins with, although the program itself builds it.
	OwnIndexes []string
	// Precision is [WholeMilliseconds], except in the runs that look for what depends on that.
	Precision Precision
	// ClocksBehind is how far all wall clocks are set back before the first operation. A negative value sets them ahead.
	ClocksBehind time.Duration
	// Hostnames holds those of the first copies. Any other is named like its client.
	Hostnames []string
	// PIDs holds those of the first copies. Any other has the one that it would have in a container.
	PIDs []int
	// RivalHost is how the machine of c2 differs from the others.
	RivalHost Host
	// Timesheet gets the real time of each run, unless it is nil.
	Timesheet *timesheet.Sheet

	// Discovery sets the next nine fields.

	// Baseline is what the judge compares a run with, and Series makes the serial runs for that.
	Baseline *judge.Baseline
	Series   *Series
	// TriggerDelay is the [Case.Headway] of every case.
	TriggerDelay time.Duration
	// FirstBoots may be nil.
	FirstBoots *FirstBoots
	// Role is the number of the one operation that it is for, from 1, or 0 if it has all.
	Role int
	// Producer is the name of a program that runs as the last of the set-up, to give another its work, or "".
	Producer string
	// Preparer is the copy that gets the requests of the Preparation. It has all those of the collection.
	Preparer    process.Program
	Preparation Preparation
	Callers     Callers

	// Prepared means that it is a result of [Prepare], and failure says what has gone wrong there, or is nil.
	Prepared bool
	Failure  *SetUpFailure
	// Reconsidered means that its preparation was given up, because the program is to run on another runtime.
	Reconsidered bool
	// SetUp is what the set-up programs that have finished have left.
	SetUp SetUp
}

func (t *Target) Template(position int) httpfile.Template {
	return httpfile.ParseTemplate(t.Program.Requests[position])
}

// Gap is something that was not tested.
type Gap struct {
	What   string `json:"what"`
	Reason string `json:"reason"`
	// Output is the program's last output, if that helps to explain the gap.
	Output []string `json:"output,omitempty"`
	// Blocking makes the test inconclusive.
	Blocking bool `json:"inconclusive"`
	// Faults holds the IDs of the faults that it keeps from being called harmless, except under the Assumption if it has one.
	Faults     []string `json:"faults,omitempty"`
	Assumption string   `json:"assumption,omitempty"`
	// OfProgress means that it concerns only whether the work goes on, and so leaves a claim about the data as it is.
	OfProgress bool `json:"of_progress,omitempty"`
}

// IsResource reports whether a server stands beside the target's system.
func (t *Target) IsResource(server string) bool {
	return slices.ContainsFunc(t.Resources, func(r models.Resource) bool { return r.Name() == server })
}

// SetUp is the result of the first set-up programs of a target.
type SetUp struct {
	Finished  int
	Playbacks []process.Program
	Resources []models.Resource
	Gaps      []Gap
	End       time.Duration
}

// KeepingSetUp returns a target that is yet to be prepared, with the work of the set-up programs that have finished for
// an earlier one. The two may differ only in the runtimes of the program and of the other set-up programs.
func (t Target) KeepingSetUp(earlier Target) Target {
	t.SetUp = earlier.SetUp
	return t
}

// SetUpFailure says why a set-up program has failed.
type SetUpFailure struct {
	Gap Gap
	// WantedServer names a database that it needs and the target lacks, or is "".
	WantedServer string
}

// Databases returns the target's real databases.
func (t *Target) Databases() (all []database.Resource) {
	for _, r := range t.Resources {
		if db, ok := r.(database.Resource); ok {
			all = append(all, db)
		}
	}
	return all
}

// WithDatabases returns the target with a change to the setup of each database.
func (t Target) WithDatabases(change func(server string, setup *database.Setup)) Target {
	t.Resources = slices.Clone(t.Resources)
	for i, r := range t.Resources {
		if db, ok := r.(database.Resource); ok {
			setup := db.Setup()
			change(db.Name(), &setup)
			t.Resources[i] = db.With(setup)
		}
	}
	return t
}

// HasRequirements reports whether the user has said what must hold, with --check, --invariant or --once.
func (t *Target) HasRequirements() bool {
	hasInvariants := func(db database.Resource) bool { return len(db.Setup().Invariants) > 0 }
	return len(t.Checks) > 0 || len(t.Once) > 0 || slices.ContainsFunc(t.Databases(), hasInvariants)
}

// Host is what a machine adds to the environment of a program, and to its monotonic clock.
type Host struct {
	Env    []string
	Uptime time.Duration
}
