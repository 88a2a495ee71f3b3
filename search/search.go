package search

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"time"

	"locksim/faults"
	"locksim/history"
	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/trial"
)

// Options of a search. What it finds depends on nothing else, and on no clock.
type Options struct {
	// Together is how many dangers are tried together: all schedules of up to so many.
	Together int
	// Runs ends that after so many; 0 for never.
	Runs int
	// Random is how many schedules are then tried by chance, of up to four dangers.
	Random int
	Seed   uint64
	// Known are breaks that are not looked for.
	Known []Break
	// First: the first break ends the search.
	First bool
	// Slice is the one of [Slices] that is searched, from 1; 0 for all.
	Slice int
	// Stopped ends it as soon as it says so; nil for never.
	Stopped func() bool
}

// searcher runs one spec again and again.
type searcher struct {
	Options
	profile Profile
	runner  *trial.Runner
	spec    trial.Spec // without what the search adds to its schedule
	scene   scene
	term    time.Duration
	points  []point
	off     map[*experiment.Class]bool // dangers that are left out for a while
	report  Report
	bare    int   // 1 where the first client reaches a bare majority of the servers
	block   int   // of schedules by chance, from 1; 0 where all are tried in order
	failed  error // of the lock's own code
}

// move is one danger that strikes.
type move struct {
	class  *experiment.Class
	who    string
	size   time.Duration
	anchor fault.Anchor // of the point where it does
	faults fault.Schedule
	place  int // among all that could strike there
}

// Search looks for what breaks spec under p. The error is about a spec that does not run, or a
// lock whose code fails: then it says under which schedule.
//
// Where a lock stands on many servers, it searches twice: the second time the first client
// cannot reach the last of them. Who has asked all of five has a spare majority, and nothing
// that befalls one of them shows.
func Search(spec trial.Spec, p Profile, o Options) (Report, error) {
	s := &searcher{Options: o, profile: p, runner: trial.NewRunner(), spec: spec}
	defer s.runner.Close()
	err := s.both()
	if s.report.horizonTooShort() {
		s.report.Complete = 0
	}
	return s.report, cmp.Or(s.failed, err)
}

func (s *searcher) both() error {
	if err := s.once(); err != nil || s.done() || !s.scene.many() || len(s.scene.servers) < 3 {
		return err
	}
	complete := s.report.Complete
	s.bare, s.spec.Schedule = 1, extended(s.spec.Schedule, s.scene.bare(s.scene.clients[0]))
	err := s.once()
	s.report.Complete = min(complete, s.report.Complete)
	return err
}

func (s *searcher) once() error {
	before := len(s.report.Finds)
	r, err := s.try(nil, true)
	if err != nil {
		return fmt.Errorf("without any fault: %w", err)
	}
	if len(s.report.Finds) > before {
		return nil // it needs no fault
	}
	s.report.Complete = 0
	s.every(r.History)
	if !s.done() {
		s.some()
	}
	return nil
}

// done tells whether enough has been found, or nobody waits for more.
func (s *searcher) done() bool {
	return s.failed != nil || s.report.Coverage.exhausted() || s.First && len(s.report.Finds) > 0 || s.Stopped != nil && s.Stopped()
}

// spent tells whether no more runs may be made in order.
func (s *searcher) spent() bool { return s.done() || s.Runs > 0 && s.report.Runs >= s.Runs }

// try runs the spec with moves, and takes down what breaks. Where it watches, the points are
// those of that run.
func (s *searcher) try(moves []move, watch bool) (*trial.Result, error) {
	spec := s.spec
	var added fault.Schedule
	for _, m := range moves {
		added = append(added, m.faults...)
	}
	spec.Schedule = extended(spec.Schedule, added)
	w := newWatcher(s.Random == 0, &spec)
	if watch {
		s.runner.Watch = w.pass
		defer func() { s.runner.Watch = nil }()
	}
	r, err := s.runner.Run(&spec)
	s.report.Runs++
	if err != nil {
		if errors.Is(err, trial.ErrSpec) { // Two faults cannot be combined.
			s.report.Coverage.count(reasonMissed, 1)
		} else {
			s.report.Coverage.count(failure(err), 1)
			s.failed = fmt.Errorf("%w\nwith this schedule:\n%s", err, spec.Schedule)
		}
		return nil, err
	}
	if watch {
		if s.term == 0 {
			s.scene, s.term = look(s.runner.World(), s.spec.Cast.Resources), term(r.History)
		}
		w.messages(r.History)
		s.points = w.points
	}
	if reason := whyUntested(&r); len(moves) > 0 || reason == reasonUnfinished {
		if reason != reasonUnfinished && s.cutShort(r.History, moves) {
			reason = reasonHorizon
		}
		s.report.Coverage.count(reason, 1)
	}
	for _, b := range breaks(&r.Verdicts) {
		if slices.Contains(s.Known, b) || slices.ContainsFunc(s.report.Finds, func(f Find) bool { return f.Break == b }) {
			continue
		}
		s.report.Finds = append(s.report.Finds, Find{b, spec, s.report.Runs, s.place(moves)})
	}
	return &r, nil
}

// extended returns a schedule with more faults. A planned fault that is invalid is a bug, so it panics.
func extended(s faults.Schedule, more fault.Schedule) faults.Schedule {
	added, err := experiment.Compile(more)
	if err != nil {
		panic(err)
	}
	return slices.Concat(s, added)
}

// cutShort reports whether a fault was meant to outlast the TTL, under a horizon that lets none do so.
func (s *searcher) cutShort(h *history.History, moves []move) bool {
	return h.Stopped == history.Horizon && h.End <= s.term*11/10 && slices.ContainsFunc(moves, func(m move) bool {
		return m.class.Profile != experiment.Clocks && m.size > s.term
	})
}

// place is where a schedule stands among all.
func (s *searcher) place(moves []move) []int {
	place := []int{s.bare, s.block}
	if s.block == 0 {
		place = append(place, len(moves))
		for _, m := range moves {
			place = append(place, m.place)
		}
	}
	return place
}

// term is the longest that a lock was promised in h; 10 s where none was.
func term(h *history.History) time.Duration {
	longest := time.Duration(0)
	for i := range h.Events {
		if e := &h.Events[i]; e.Kind == history.Return && e.Outcome == history.OK {
			longest = max(longest, e.Term)
		}
	}
	if longest == 0 {
		return 10 * time.Second
	}
	return longest
}

// sizes are the few that are tried of all up to most: just more than a term, and far more.
func (s *searcher) sizes(d *Danger, most time.Duration) []time.Duration {
	if d.canLast() && most == Long {
		return []time.Duration{0, 2 * s.term}
	}
	if !d.Sized {
		return []time.Duration{0}
	}
	if d.is(experiment.Drift) {
		return []time.Duration{-most, most}
	}
	var list []time.Duration
	for _, size := range []time.Duration{s.term * 11 / 10, s.term * 4} {
		if size < most {
			list = append(list, size)
		}
	}
	if most != Long {
		list = append(list, most)
	}
	return list
}

// moves appends to list what can strike at the i-th point.
func (s *searcher) moves(i int, list []move) []move {
	p := s.points[i]
	for _, d := range dangers() {
		class := d.class()
		most, allowed := s.profile.limits[class]
		if !allowed || s.off[class] || !s.befalls(&d, p) || d.needs != nil && !d.needs(&s.scene) {
			continue
		}
		targets := []point{p}
		if d.is(experiment.Drift) {
			targets = s.scene.driftPoints()
		}
		for _, target := range targets {
			for _, size := range s.sizes(&d, most) {
				if faults := d.faults(&s.scene, target, size); len(faults) > 0 {
					list = append(list, move{class, target.machine, size, p.anchor, faults, len(list)})
				}
			}
		}
	}
	return list
}

// befalls tells whether a danger can strike there.
func (s *searcher) befalls(d *Danger, p point) bool {
	switch {
	case p.machine == "":
		return d.is(experiment.Drift)
	case p.peer != "":
		return d.befalls == message
	case s.scene.server(p.machine).name != "":
		return d.befalls == server || d.befalls == service && !d.is(experiment.Drift) && p.machine == s.scene.servers[0].name
	}
	return d.befalls == client && slices.Contains(s.scene.clients, p.machine)
}

// fits tells whether no machine has more of a danger than the profile allows in all.
func (s *searcher) fits(moves []move) bool {
	for _, m := range moves {
		left := s.profile.limits[m.class]
		for _, o := range moves {
			if o.class == m.class && o.who == m.who && left != Long {
				left -= o.size
			}
		}
		if left < 0 && m.class != experiment.Drift {
			return false
		}
	}
	return true
}

// every tries all schedules of up to Together dangers. The second is put after the first, at
// the points of the run that the first has made.
func (s *searcher) every(without *history.History) {
	seen := map[string]bool{}
	layer := [][]move{nil}
	for depth := 1; depth <= s.Together; depth++ {
		var next [][]move
		for _, parent := range layer {
			if s.spent() {
				return
			}
			first := 0
			if depth > 1 {
				last := parent[depth-2].anchor
				if _, err := s.try(parent, true); err != nil {
					continue
				}
				first = 1 + slices.IndexFunc(s.points, func(p point) bool { return p.anchor == last })
			}
			var all []move
			for i := first; i < len(s.points); i++ {
				all = s.moves(i, all)
			}
			if depth == 1 {
				s.report.Dangers += len(all)
			}
			for k := range all {
				if s.spent() {
					return
				}
				i := spread(k, len(all))
				moves := append(slices.Clip(parent), all[i])
				if depth == 1 && !s.mine(i*Slices/len(all)) || !s.fits(moves) {
					continue
				}
				r, err := s.try(moves, false)
				if err != nil || depth == s.Together || len(r.Missed) > 0 || len(breaks(&r.Verdicts)) > 0 {
					continue
				}
				// What looks as another run did, by the same danger, will go on as that did.
				if key := moves[depth-1].class.Break.ID + fingerprint(r.History); !seen[key] {
					seen[key] = true
					next = append(next, moves)
				}
			}
		}
		s.report.Complete = depth
		layer = next
	}
}

// spread is an order of 0 to n-1 in which a search that is cut short has seen something of
// the whole run.
func spread(k, n int) int {
	const stride = 7919 // a prime
	if n%stride == 0 {
		return k
	}
	return k * stride % n
}

// fingerprint tells two histories apart, but for the faults themselves.
func fingerprint(h *history.History) string {
	var hash maphash.Hash
	hash.SetSeed(seed)
	for i := range h.Events {
		e := h.Events[i]
		if e.Kind == history.Fault || e.Kind == history.Heal {
			continue
		}
		e.Because = 0
		maphash.WriteComparable(&hash, e)
	}
	return fmt.Sprint(hash.Sum64())
}

// seed is any: fingerprints are compared with each other alone.
var seed = maphash.MakeSeed()

// some tries schedules by chance, of up to four dangers, in blocks that know nothing of each other.
func (s *searcher) some() {
	const block = 80
	for first := 0; first < s.Random && !s.done(); first += block {
		s.block = 1 + first/block
		if s.mine(s.block % Slices) {
			s.chance(min(block, s.Random-first))
		}
	}
	s.block = 0
}

// chance tries so many. Every so often a run is watched, and its points are those from then on.
// Meanwhile half of the dangers are off, since some hide what others show.
func (s *searcher) chance(runs int) {
	const epoch = 10
	rng := rand.New(rand.NewPCG(s.Seed, uint64(s.block)))
	s.spec.Seed = rng.Uint64()
	var schedule, all []move
	for run := 0; run < runs && !s.done(); run++ {
		if run%epoch == 0 {
			s.try(schedule, true)
			s.off = map[*experiment.Class]bool{}
			for _, d := range dangers() {
				s.off[d.class()] = rng.IntN(2) == 0
			}
			continue
		}
		schedule = schedule[:0]
		for range 1 + rng.IntN(4) {
			if all = s.moves(rng.IntN(len(s.points)), all[:0]); len(all) > 0 {
				schedule = append(schedule, all[rng.IntN(len(all))])
			}
		}
		if !s.fits(schedule) {
			schedule = nil
			continue
		}
		s.try(schedule, false)
	}
}
