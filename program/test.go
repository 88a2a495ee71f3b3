package program

import (
	"context"
	"strings"
	"testing"

	"locksim/internal/base/escape"
	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/testreport"
	"locksim/models"
	"locksim/search"
	"locksim/tell"
)

// Test tests the program at a path as "simrun test --profile" does, and fails t
// where that command exits with an error: for a bug in the program, and for an
// inconclusive result. The limits of the design are logged.
//
// The program uses the servers of a lock system, such as redis.SetNX{} for one
// Redis or redis.Redlock{Nodes: 5} for five.
func Test(t testing.TB, folder string, servers models.System, p search.Profile) {
	t.Helper()
	load := func(ctx context.Context, path string, o process.Options) (process.Program, error) {
		loaded, err := process.Load(ctx, path, o)
		if err == nil {
			t.Cleanup(func() {
				if err := loaded.Runtime.Close(); err != nil {
					t.Errorf("locksim: %v", err)
				}
			})
		}
		return loaded, err
	}
	test := harness.Test{Deployment: harness.Deployment{System: servers}, Load: load,
		Tell: func(message string) { t.Logf("locksim: %s", message) }}
	path, options, err := process.ParseName(folder)
	if err == nil {
		test.Program, err = load(t.Context(), path, options)
	}
	if err != nil {
		t.Fatalf("locksim: %v", err)
	}
	report, err := test.Run(t.Context(), explore.Options{Profile: experiment.Profile(p.Name)})
	if err != nil {
		t.Fatalf("locksim: %v", err)
	}
	result := testreport.New(report, testreport.Options{Program: path, Replay: func(string) string {
		return escape.Command("go", "test", "-run", "^"+t.Name()+"$")
	}})
	var text strings.Builder
	if err := result.WriteText(&text, tell.Options{}); err != nil {
		t.Fatalf("locksim: %v", err)
	}
	if result.Status != testreport.Pass {
		t.Errorf("locksim: %s", &text)
		return
	}
	t.Logf("locksim: %s", &text)
}
