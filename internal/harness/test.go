package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/models/redis"
)

// Loader prepares a program, as [process.Load] does. Whoever provides it closes the runtimes that it returns.
type Loader func(ctx context.Context, path string, o process.Options) (process.Program, error)

// Test is a program with all that its test needs. [Test.Run] changes it to what has turned out to work.
type Test struct {
	Deployment
	Program process.Program
	// Rivals holds the other programs of the deployment, as [runner.Target.Others] does.
	Rivals []process.Program
	// Setup, Checks, Once, Raced and Collection are those of a [runner.Target].
	Setup, Checks []process.Program
	Once          []string
	Raced         bool
	Collection    *runner.Collection
	// KeepsRuntime forbids a move to the native runtime that would only save time.
	KeepsRuntime bool
	Load         Loader
	// Tell is called with each change, and with why one is not possible.
	Tell func(message string)

	// prepared is nil until the set-up has run, and abandoned is the target before the last move to the native runtime.
	prepared  *runner.Target
	abandoned runner.Target
}

// Run tests the program as [explore.Test] does, and starts again if that shows that it needs another runtime or a database.
func (t *Test) Run(ctx context.Context, options explore.Options) (*findings.Report, error) {
	if t.prepared == nil {
		t.chooseRuntimes(ctx)
	}
	options.Reconsider = func(listens bool) bool { return t.reconsider(ctx, listens) }
	for {
		target := t.Prepared(ctx, options)
		report, err := explore.Test(ctx, target, options)
		switch {
		case errors.Is(err, discover.ErrReconsidered), err == nil && len(t.moveRefused(ctx)) > 0:
			t.prepared, t.abandoned = nil, target
		case err == nil && t.addDatabase(report.WantedServer):
			t.prepared, t.abandoned = nil, runner.Target{}
		default:
			return report, err
		}
	}
}

// Prepared returns the target that starts from the result of the set-up. It runs that only once.
func (t *Test) Prepared(ctx context.Context, options explore.Options) runner.Target {
	if t.prepared == nil {
		target := t.Target(t.Program)
		target.Setup, target.Checks, target.Once, target.Raced = slices.Clone(t.Setup), slices.Clone(t.Checks), t.Once, t.Raced
		target.Others, target.Collection = slices.Clone(t.Rivals), t.Collection
		if _, single := t.System.(redis.SetNX); single {
			target.FailoverHint = " (use --replicas 1)"
		}
		t.prepared = new(withInvariants(explore.Prepare(ctx, target.KeepingSetUp(t.abandoned), options), t.Invariants))
	}
	return *t.prepared
}

func (t *Test) tell(format string, args ...any) { t.Tell(fmt.Sprintf(format, args...)) }

// addDatabase adds an empty database that the program needs, and reports whether it has. It adds no second one,
// which would rename the keys of the first and might take DATABASE_URL from it.
func (t *Test) addDatabase(wanted string) bool {
	if wanted == "" || len(t.Databases) > 0 {
		return false
	}
	product := Databases[wanted]
	if err := product.Check(database.Setup{}); err != nil {
		t.tell("%s needs --%s, but %v", t.Program.Path, wanted, err)
		return false
	}
	t.Databases = []database.Resource{product.Resource(database.Setup{})}
	t.tell("%s needs a database, so it is tested with --%s empty; name a schema file unless it or --setup creates the tables",
		t.Program.Path, wanted)
	return true
}
