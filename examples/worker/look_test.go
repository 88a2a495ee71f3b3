package main

import (
	"regexp"
	"strings"
	"testing"

	"locksim/faults"
	"locksim/program"
	"locksim/trial"
)

// TestLook: what a process finds at its start is its own, whether it is the first of its program or goes on
// with the memory of another.
func TestLook(t *testing.T) {
	look := load(t, "./look")
	t.Run("own", func(t *testing.T) { own(t, look) })
	t.Run("ends", func(t *testing.T) { ends(t, look) })
}

// looked is what two processes print, of which the second starts half a second later, or the error.
func looked(x *program.Program, seed uint64, schedule string) (string, error) {
	var printed strings.Builder
	with := x.With()
	with.Output = &printed
	_, err := trial.Run(trial.Spec{
		Seed: seed,
		Cast: trial.Cast{
			Clients:  []trial.Client{{Name: "c1", Script: trial.MustScript("program ./look")}, {Name: "c2", Script: trial.MustScript("until 1500ms; program ./look")}},
			Programs: []trial.Program{with},
		},
		Schedule: faults.MustParse(schedule),
	})
	return printed.String(), err
}

// Simulated time begins with the year 2026, 1767225600 s after 1970. -62135596800 is a time that was not set.
// In four runs each process draws two numbers of its own in main, and another before if it asks the machine for
// one. What math/rand draws before main depends on the name alone: two more.
func own(t *testing.T, look *program.Program) {
	drawn, random := regexp.MustCompile(`[A-Z2-7]{26}|\d{13,}`), regexp.MustCompile(`(?m)^.* random .*\n`)
	for _, c := range []struct {
		env, schedule, want string
		numbers             int
	}{
		{"", "", "0s c1: c1 -62135596800 1767225600 \n1.5s c2: c2 -62135596800 1767225601 \n", 18},
		{"CLOCK=yes", "", "0s c1: c1 1767225600 1767225600 \n1.5s c2: c2 1767225601 1767225601 \n", 18},
		{"CLOCK=yes", "at 0s clock-step c2 +1h", "0s c1: c1 1767225600 1767225600 \n1.5s c2: c2 1767229201 1767229201 \n", 18},
		{"TOKEN=yes", "", "0s c1: c1 -62135596800 1767225600 X\n1.5s c2: c2 -62135596800 1767225601 X\n", 26},
	} {
		numbers := map[string]bool{}
		for seed := range uint64(4) {
			printed, err := looked(look.With(c.env), seed, c.schedule)
			if err != nil {
				t.Fatal(err)
			}
			for _, n := range drawn.FindAllString(printed, -1) {
				numbers[n] = true
			}
			got := drawn.ReplaceAllString(random.ReplaceAllString(printed, ""), "X")
			if got != c.want {
				t.Errorf("%s, seed %d: want\n%s\ngot\n%s", c.env, seed, c.want, got)
			}
		}
		if len(numbers) != c.numbers {
			t.Errorf("%s: want %d random numbers, got %d", c.env, c.numbers, len(numbers))
		}
	}
}

// A program that gives up or panics is a process that died. One that loops for ever ends the run.
func ends(t *testing.T, look *program.Program) {
	for end, want := range map[string]string{
		"":         "",
		"gives up": "",
		"panics":   "",
		"loops":    "it loops for ever",
		"prints":   "it prints more than the limit of 64 MiB",
		"asks":     "",
	} {
		if _, err := looked(look.With("END="+end), 0, ""); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want the error %q, got %v", end, want, err)
		}
	}
}

// TestGarbageCollectionAfterASnapshot: the processes first run in turn, in one instance. When they then
// overlap, one of them gets a new instance, which has only the snapshot to go by.
func TestGarbageCollectionAfterASnapshot(t *testing.T) {
	look := load(t, "./look").With("END=collects")
	for _, schedule := range []string{"at 1s pause c2 gc 5s", ""} {
		if printed, err := looked(look, 0, schedule); err != nil || !strings.Contains(printed, "collected c2") {
			t.Errorf("%q: %v\n%.600s", schedule, err, printed)
		}
	}
}
