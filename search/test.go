package search

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"locksim/check"
	"locksim/faults"
	"locksim/history"
	"locksim/internal/base/outfile"
	"locksim/models"
	"locksim/models/lease"
	"locksim/models/resource"
	"locksim/picture"
	"locksim/tell"
	"locksim/trial"
)

// budget is how much Test tries in a cast whose run takes so many events: the same on every
// machine, and about a second on most.
func budget(events int) Options {
	runs := max(50, min(1000, 400_000/events))
	return Options{Together: 2, Runs: runs, Random: runs / 5}
}

// Test looks for what breaks a lock where no more goes wrong than p allows, and fails t with
// the smallest story that shows it. What the ideal lease of the same term does as well in the
// same cast is no fault of the lock: under [Pauses] every holder can outlive its term. Test also
// fails if the search is inconclusive (see [Coverage.Inconclusive]), and logs every untested run.
//
// The story is kept in testdata/search, in a file that can be read, and tried first from then
// on. Once the lock is mended it is simply another test: keep the file with the code.
// With -artifacts, go test keeps its picture, its timeline and its trace as well.
func Test(t testing.TB, system models.System, p Profile) {
	t.Helper()
	k := keep{filepath.Join("testdata", "search", strings.ReplaceAll(t.Name(), "/", "_")), p.Name}
	stories, err := k.read()
	if err != nil {
		t.Fatalf("locksim: %v", err)
	}
	for _, s := range stories {
		s.Spec.System = system
		r, err := trial.Run(s.Spec)
		if err != nil {
			t.Fatalf("locksim: %s: %v", s.file, err)
		}
		if slices.ContainsFunc(breaks(&r.Verdicts), func(b Break) bool { return b.Verdict == s.Verdict && b.Kind == s.Kind }) {
			s.fail(t, p)
		}
	}
	var coverage Coverage
	for _, cast := range Casts(system) {
		found, err := worse(cast, p)
		if err != nil {
			t.Fatalf("locksim: %v", err)
		}
		coverage.merge(found.Coverage)
		if len(found.Finds) == 0 {
			continue
		}
		s := story{Find: found.Finds[0].Small()}
		if s.file, err = k.write(&s); err != nil {
			t.Errorf("locksim: cannot save the counterexample: %v", err)
		}
		s.fail(t, p)
	}
	if gaps := coverage.Gaps(); gaps != "" {
		t.Logf("locksim: not tested: %s", gaps)
	}
	if reason := coverage.Inconclusive(); reason != "" {
		t.Fatalf("locksim: inconclusive: this lock was not tested under %q: %s", p.Name, reason)
	}
	t.Logf("locksim: this lock survives %q, as far as was tried", p.Name)
}

// worse finds what breaks a cast under p, and does not break the ideal lease in its place.
func worse(cast trial.Spec, p Profile) (Report, error) {
	r, err := trial.Run(cast)
	if err == nil && term(r.History) > longestCastTTL {
		cast = stretched(cast, term(r.History))
		r, err = trial.Run(cast)
	}
	if err != nil {
		return Report{}, err
	}
	if hasTokens(r.History) {
		cast.Cast.Resources = []models.Resource{resource.Fenced("doc")}
	}
	o := budget(r.Events)
	o.First = true
	return Worse(cast, p, o)
}

// Worse finds what breaks spec under p, and does not break the ideal lease of the same term in
// its place. The error also says where nothing that p allows can befall the lock: silence would
// look as if it survived that.
func Worse(spec trial.Spec, p Profile, o Options) (Report, error) {
	var err error
	if o.Known, err = known(spec, p, o.Stopped); err != nil {
		return Report{}, err
	}
	found, err := Search(spec, p, o)
	return found, cmp.Or(err, untried(&found, p, o.Stopped))
}

// known is what breaks the ideal lease in the place of the lock of spec.
func known(spec trial.Spec, p Profile, stopped func() bool) ([]Break, error) {
	r, err := trial.Run(spec)
	if err != nil {
		return nil, err
	}
	if r.Events > 4*mostEvents {
		return nil, fmt.Errorf("this run has %d events, and the search makes thousands of runs: want a horizon, such as \"horizon: 1m\"", r.Events)
	}
	return unavoidable(spec, lease.Ideal{TTL: term(r.History), Tokens: hasTokens(r.History)}, p, stopped)
}

// untried is the error of a search in which nothing could strike.
func untried(r *Report, p Profile, stopped func() bool) error {
	if r.Dangers > 0 || len(r.Finds) > 0 || stopped != nil && stopped() {
		return nil
	}
	return fmt.Errorf("nothing was tried: none of what %q allows applies to this lock; to crash, its server has to be a faults.Restarter", p.Name)
}

func hasTokens(h *history.History) bool {
	return slices.ContainsFunc(h.Events, func(e history.Event) bool { return e.Kind == history.Return && e.Token != 0 })
}

// unavoidable is what every lock with a term suffers from in a cast: what the ideal one does.
// Whether its holder or the recipe is to blame hangs on details, but never its service is.
func unavoidable(spec trial.Spec, ideal lease.Ideal, p Profile, stopped func() bool) ([]Break, error) {
	spec.System = ideal
	spec.Cast.Clients = scripted(spec.Cast)
	spec.Schedule = possible(spec)
	o := budget(1)
	o.Stopped = stopped
	// A violation that needs no fault ends a search, so the search is repeated for the rest. Each
	// round excludes all that it found, and there are finitely many kinds of violation.
	var excused []Break
	for {
		r, err := Search(spec, p, o)
		if err != nil || len(r.Finds) == 0 {
			return excused, err
		}
		for _, f := range r.Finds {
			o.Known = append(o.Known, f.Break)
			if f.Blame == check.Service {
				continue
			}
			for _, blame := range []check.Blame{check.Holder, check.Recipe, check.Resource} {
				b := Break{f.Verdict, f.Kind, blame}
				excused, o.Known = append(excused, b), append(o.Known, b)
			}
		}
	}
}

// scripted are the clients of a cast with a script in the place of each program, which would bring a
// lock of its own.
func scripted(c trial.Cast) []trial.Client {
	clients := slices.Clone(c.Clients)
	for i := range clients {
		var script trial.Script
		for _, l := range clients[i].Script {
			if l.Verb != "program" {
				script = append(script, l)
				continue
			}
			script = append(script, trial.MustScript("acquire every 500ms; work 1s")...)
			for _, r := range c.Resources {
				script = append(script, trial.Line{Verb: "write", Object: r.Name()})
			}
			script = append(script, trial.MustScript("release")...)
		}
		clients[i].Script = script
	}
	return clients
}

// possible leaves out of a spec's schedule what its system cannot have: faults of servers that
// another system has.
func possible(spec trial.Spec) faults.Schedule {
	return slices.DeleteFunc(slices.Clone(spec.Schedule), func(f faults.Fault) bool {
		spec.Schedule = faults.Schedule{f}
		_, err := trial.Run(spec)
		return errors.Is(err, trial.ErrSpec)
	})
}

// fail ends the test with the story.
func (s *story) fail(t testing.TB, p Profile) {
	t.Helper()
	r := trial.Test(t, s.Spec) // which shows what happened when the test has failed
	if err := artifacts(t.ArtifactDir(), &r); err != nil {
		t.Errorf("locksim: %v", err)
	}
	t.Fatalf("locksim: this lock does not survive %q\n%s\n%sagain: go test -run '%s'\nkept:  %s", p.Name, s.Break, Plot(&s.Spec), pattern(t.Name()), s.file)
}

// pattern is what go test -run takes for one test.
func pattern(name string) string {
	parts := strings.Split(name, "/")
	for i := range parts {
		parts[i] = "^" + regexp.QuoteMeta(parts[i]) + "$"
	}
	return strings.Join(parts, "/")
}

// artifacts writes the picture, the timeline and the trace of r.
func artifacts(dir string, r *trial.Result) error {
	svg := picture.New(r.History, &r.Verdicts).SVG(860)
	return errors.Join(
		outfile.Write(filepath.Join(dir, "picture.svg"), []byte(svg)),
		outfile.WriteFunc(filepath.Join(dir, "timeline.txt"), func(w io.Writer) error { return tell.Timeline(w, r.History, tell.Options{}) }),
		outfile.WriteFunc(filepath.Join(dir, "trace.jsonl"), func(w io.Writer) error { return history.Encode(w, r.History) }),
	)
}
