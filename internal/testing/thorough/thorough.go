// Package thorough scales the effort of tests: a tenth by default, to keep go test ./...
// fast, and all but the further [Draws] with LOCKSIM_THOROUGH=1, as in CI.
package thorough

import (
	"flag"
	"os"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"locksim/internal/testing/pinned"
)

// On tells whether tests try everything.
func On() bool { return os.Getenv("LOCKSIM_THOROUGH") != "" }

// Draws is how many of all random or repeated runs a test makes: a tenth and at least one, except in the pinned checks.
func Draws(all int) int {
	if pinned.On() {
		return all
	}
	return max(1, all/10)
}

// Check holds property for random values: 100 draws of them in CI, 10 at hand, or as
// many as -rapid.checks says. They are always the same, except with that flag and in the pinned checks.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	sample()
	rapid.Check(t, property)
}

// sample is done once, before any property reads the flag.
var sample = sync.OnceFunc(func() {
	given := map[string]bool{}
	flag.Visit(func(f *flag.Flag) { given[f.Name] = true })
	set := func(name, value string) {
		if given[name] || given["rapid.checks"] {
			return
		}
		if err := flag.Set(name, value); err != nil {
			panic(err) // rapid has had these flags since its first version
		}
	}
	if !On() {
		set("rapid.checks", "10")
	}
	if !pinned.On() {
		set("rapid.seed", "1")
	}
})

// Only skips a test that takes seconds, unless tests try everything.
func Only(t *testing.T) {
	t.Helper()
	if !On() {
		t.Skip("set LOCKSIM_THOROUGH=1")
	}
}
