package plan

import (
	"slices"
	"sync"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// Each caller sends its own login and its own earlier requests. If those create an event, each then books its own, and no
// interleaving can show a race. So the result says that, and the operations are raced once more as those of a single user.

// Sharing is what callers have had in common in all scenes of a test. A collection has some that keep them apart on purpose.
type Sharing struct {
	// haveMet means that any two have shared a record or a lock.
	haveMet bool
	// raced holds the signatures of the requests of each operation that some scene has raced without records of its own.
	raced map[string]bool
	// apart holds the signatures of the requests for which the result says that no two callers have met.
	apart sync.Map
}

// OwnRecords adds a scene, and returns an experiment for each of its requests that may have such. Run them after the last scene.
func (t *Planner) OwnRecords(interleaved []Outcome, s *Sharing) (experiments []Experiment) {
	meet := func(r *runner.Run) bool {
		return r.IsWhole() && (len(r.Holds) > 0 && sharesLock(r) || r.Trace().SharesRecord())
	}
	s.haveMet = s.haveMet || slices.ContainsFunc(interleaved, func(o Outcome) bool { return slices.ContainsFunc(o.Runs, meet) })
	if s.raced == nil {
		s.raced = map[string]bool{}
	}
	meetings := t.harmless(interleaved)
	for _, o := range t.Operations {
		self := pairing{first: o, second: o}
		keepsApart := func(m meeting) bool { return m.id() == self.id() && len(rivalsUses(m.Run)) > 0 }
		if i := slices.IndexFunc(meetings, keepsApart); i >= 0 && self.isOfRequests() {
			suspect := rivalsUses(meetings[i].Run)[0]
			experiments = append(experiments, interleaving(func(w *tester) { w.listOwnRecord(o, suspect, s) }))
		} else if o.Meets(o) {
			for _, q := range o.Alone.Requests {
				s.raced[q.Signature()] = true
			}
		}
	}
	return experiments
}

// listOwnRecord tells a caller's own record from the next of a pool, which would be another if the first caller did nothing.
func (w *tester) listOwnRecord(o discover.Operation, suspect outcome.OwnUse, s *Sharing) {
	both := w.Series.Case(append(o.StepsOn(0), o.StepsOn(1)...), w.Series.Slot)
	alone, after := w.Observe(w.secondAlone(o), runner.MaxEvents), w.Observe(both, runner.MaxEvents)
	if !alone.IsWhole() || !after.IsWhole() { // Nothing clears what an interleaving has shown.
		w.report.AddGap(discover.OwnRecordGap(suspect, false))
		return
	}
	unaffected := rivalsUses(alone)
	for _, use := range rivalsUses(after) {
		if slices.ContainsFunc(unaffected, use.Repeats) && !(s.haveMet && s.raced[use.Read.Signature()]) {
			w.report.AddGap(discover.OwnRecordGap(use, !s.haveMet && use.Key != ""))
			s.apart.Store(use.Read.Signature(), true)
		}
	}
}

// DoubleSubmits returns the scenes in which one user sends all requests, if that may let callers share more records. Call it after the
// experiments of [Planner.OwnRecords].
func (t *Planner) DoubleSubmits(s *Sharing) (scenes []*discover.Profile) {
	readsOwn := func(q *evidence.Request) bool {
		_, found := s.apart.Load(q.Signature())
		return found
	}
	usesOwn, namesCaller, draws := false, false, false
	for _, o := range t.Operations {
		if slices.ContainsFunc(o.Alone.Requests, readsOwn) {
			own, _ := t.TemplatesOf(o)
			usesOwn, draws = true, draws || slices.ContainsFunc(own, httpfile.Template.HasRandomValues)
		}
		namesCaller = namesCaller || t.Sends(o, httpfile.Template.NamesCaller)
	}
	if !usesOwn || len(t.Preparation.Again) > 0 {
		return nil
	}
	if t.Program.Prelude > 0 || namesCaller {
		isAccident := !s.haveMet || !namesCaller && len(t.LeadUps()) > 0 // Different users or sessions may be the point of a test.
		scenes = append(scenes, t.With(runner.Callers{Variation: process.Variation{OneUser: true}, Advisory: !isAccident}))
	}
	if draws {
		scenes = append(scenes, t.With(runner.Callers{Variation: process.Variation{OneUser: true, Resends: true}, Advisory: s.haveMet}))
	}
	return scenes
}

// rivalsUses returns those of the second copy that no other caller shares.
func rivalsUses(r *runner.Run) []outcome.OwnUse {
	return r.Trace().OwnUses(caller{client: 1}.operations(r.Trace()))
}
