package search_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/testing/thorough"
	"locksim/models/catalog"
	"locksim/search"
	"locksim/trial"
)

// Every lock keeps its promise under the profiles that its documentation names.
func TestSurvives(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	// What needs no fault would end the search: some work for longer than a term.
	outlived := []search.Break{{Verdict: "belief", Kind: "two holders", Blame: check.Recipe}, {Verdict: "belief", Kind: "two holders", Blame: check.Holder}}
	// A client of Redlock that is paused in the midst of its release finds the last keys expired.
	// Our model calls that "not held", so whoever got the lock meanwhile got it too early. Redlock
	// has promised nothing any more to who is giving it back.
	released := search.Break{Verdict: "promise", Kind: "double-grant", Blame: check.Holder}
	for _, e := range catalog.Systems() {
		t.Run(e.Name, func(t *testing.T) {
			t.Parallel()
			for _, name := range e.About.Survives {
				p, err := search.Named(name)
				require.NoError(t, err)
				for _, cast := range search.Casts(e.Usual()) {
					once, err := trial.Run(cast)
					require.NoError(t, err)
					runs := max(3, thorough.Draws(200_000)/once.Events) // what a run costs decides how many there are
					r, err := search.Search(cast, p, search.Options{Together: 1, Runs: runs, Known: outlived})
					require.NoError(t, err)
					for _, f := range r.Finds {
						if f.Verdict == "promise" && (e.Name != "redlock" || f.Break != released) {
							t.Errorf("%s: %s\n%s", name, f.Break, f.Spec.Schedule)
						}
					}
				}
			}
		})
	}
}
