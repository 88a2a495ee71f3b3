// Package meet runs contending clients against a lock, for the tests of lock systems.
package meet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"locksim/faults"
	"locksim/history"
	"locksim/models"
	"locksim/models/resource"
	"locksim/sim"
	"locksim/trial"
)

// Spec is clients c1, c2 and so on, by their scripts, for 90 s, with a store called doc.
// A hop takes 1 ms.
func Spec(system models.System, schedule string, scripts ...string) trial.Spec {
	s := trial.Spec{System: system, Schedule: faults.MustParse(schedule), Latency: sim.Every(time.Millisecond), Horizon: 90 * time.Second}
	s.Cast.Resources = []models.Resource{resource.Plain("doc")}
	for i, script := range scripts {
		s.Cast.Clients = append(s.Cast.Clients, trial.Client{Name: fmt.Sprintf("c%d", i+1), Script: trial.MustScript(script)})
	}
	return s
}

// Test is [trial.Test] of a Spec.
func Test(t *testing.T, system models.System, schedule string, scripts ...string) trial.Result {
	t.Helper()
	return trial.Test(t, Spec(system, schedule, scripts...))
}

// Beliefs are when clients began and ceased to believe, and why: "c1 from 6ms", "c1 to
// 9s: release".
func Beliefs(r trial.Result) (list []string) {
	for _, e := range r.History.Events {
		switch e.Kind {
		case history.Believe:
			list = append(list, fmt.Sprintf("%s from %v", e.Who, e.At))
		case history.Doubt:
			list = append(list, fmt.Sprintf("%s to %v: %s", e.Who, e.At, e.Why))
		}
	}
	return list
}

// Returns are the returns of a client's operations of one kind, and of all clients'
// where who is "".
func Returns(r trial.Result, who string, verb history.Verb) (list []history.Event) {
	for _, e := range r.History.Events {
		if e.Kind == history.Return && e.Verb == verb && (who == "" || e.Who == who) {
			list = append(list, e)
		}
	}
	return list
}

// Faults draws up to so many lines of a schedule, each of one of these kinds: N is one of
// so many nodes, M the next, C is c1, c2 or c3, and FOR up to size. They strike within half
// a minute.
func Faults(t *rapid.T, nodes, most int, size time.Duration, kinds ...string) string {
	var b strings.Builder
	for range rapid.IntRange(1, most).Draw(t, "faults") {
		n, c := rapid.IntRange(1, nodes).Draw(t, "node"), rapid.IntRange(1, 3).Draw(t, "client")
		at, long := rapid.IntRange(0, 30_000).Draw(t, "at"), rapid.Int64Range(1, size.Milliseconds()).Draw(t, "for")
		kind := strings.NewReplacer("N", fmt.Sprint("n", n), "M", fmt.Sprint("n", n%nodes+1), "C", fmt.Sprint("c", c), "FOR", fmt.Sprint(long, "ms")).
			Replace(rapid.SampledFrom(kinds).Draw(t, "kind"))
		fmt.Fprintf(&b, "at %dms %s\n", at, kind)
	}
	return b.String()
}
