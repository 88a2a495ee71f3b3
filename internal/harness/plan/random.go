package plan

import (
	"math/bits"
	"math/rand/v2"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A case of the random search is a short walk from an operation that runs alone. Each step changes the schedule in one
// way, at a request of the run that it has just seen. The walk goes on from the new run if that has a new order of
// conflicting requests, and otherwise from the old one. It learns nothing from other cases, so it can be repeated alone.

const (
	// maxSteps is enough to add every caller and every fault, and as many delays.
	maxSteps = 12
	// maxFutileSteps is the number of steps in a row without a new order that end a walk.
	maxFutileSteps = 3
	// maxCallers and maxFaults bound a schedule. Hardly any known concurrency bug needs more.
	maxCallers, maxFaults = 3, 3
	// maxRounds is how many repetitions of a request are places for a step. A loop's later rounds only repeat them.
	maxRounds = 3
	// One in patientWalks lets a waiter poll at its own pace, which is costly, and can use up its retries.
	patientWalks = 8
)

// RandomCase returns the random numbers that a case of a search draws.
func RandomCase(seed uint64, number int) *rand.Rand {
	return rand.New(rand.NewPCG(seed, uint64(number)))
}

// Walk returns the experiment that takes random steps for as long as goOn allows. That is asked before each.
func (t *Planner) Walk(random *rand.Rand, goOn func() bool) Experiment {
	return Experiment{run: func(w *tester) {
		(&walk{tester: w, planner: t, random: random}).run(goOn)
	}}
}

type walk struct {
	*tester
	planner *Planner
	random  *rand.Rand
	// first is the position of c1's operation in the profile, or wholeCopies.
	first int
	// position is the schedule that the next step changes.
	position
}

// wholeCopies means that the callers of a walk are copies that do all that the solo run does, and are timed by their lock.
const wholeCopies = -1

type position struct {
	scene *runner.Run
	// callers counts the steps that have added one, and c1.
	callers int
	// latest is the last time at which a step has added anything.
	latest time.Duration
}

// step is a schedule while it is changed.
type step struct {
	runner.Case
	position
	// outwaits means that it waits for a day behind a dead holder. Any further step would let somebody poll for that long.
	outwaits bool
}

func (w *walk) run(goOn func() bool) {
	w.first, w.position = wholeCopies, position{scene: w.Solo, callers: 1}
	if len(w.Operations) > 0 && (w.Joint || len(w.Solo.Holds) == 0 || w.Baseline.Spec.Serves && w.oneIn(2)) {
		w.first = w.random.IntN(len(w.Operations))
		w.scene = w.Operations[w.first].Alone
	}
	w.scene = w.scene.Own()
	// As in swarm testing, some walks leave out the faults. Those would hide the bugs that only timing brings out.
	faults := w.random.IntN(maxFaults + 1)
	if w.oneIn(patientWalks) {
		w.scene.Case.Pace = runner.ExhaustingPace
	}
	seen := map[uint64]bool{w.scene.Order(): true}
	for steps, futile := 0, 0; steps < maxSteps && futile < maxFutileSteps && goOn(); steps++ {
		next, possible := w.nextStep(len(w.scene.Case.Faults) < faults)
		if !possible {
			return
		}
		r := w.TryWithin(next.Case, recoveryEvents)
		if r.Buggy || next.outwaits {
			return
		}
		futile++
		if order := r.Order(); r.IsWhole() && !r.Missed && !seen[order] {
			next.scene = r
			w.position, seen[order], futile = next.position, true, 0
		}
	}
	if goOn() {
		w.checkRecovery()
	}
}

// nextStep is not possible if the scene has no request that could conflict.
func (w *walk) nextStep(mayInject bool) (next *step, possible bool) {
	q := w.pickRequest(func(*evidence.Request) bool { return true })
	if q == nil {
		return nil, false
	}
	next = &step{Case: w.scene.Case, position: w.position}
	next.latest = max(next.latest, q.Received.At)
	choices := []func(*step, *evidence.Request){w.holdBackReply, w.slowConnection}
	if w.hasRoom() {
		choices = append(choices, w.arriveNear, w.arriveNear)
	}
	if mayInject {
		choices = append(choices, w.inject, w.inject, w.inject, w.inject)
	}
	if len(w.stalls()) > 0 && w.callers > 1 {
		choices = append(choices, w.retime, w.retime, w.retime)
	}
	pick(w.random, choices)(next, q)
	if next.callers == 1 {
		w.arriveNear(next, q)
	}
	next.Horizon, next.SeeksBugs = w.horizonOf(next), true
	_, next.Assented = w.scene.FirstStray()
	next.Extra = next.callers > 2
	return next, true
}

// horizonOf leaves the time for every delay, and then for each caller's work.
func (w *walk) horizonOf(s *step) time.Duration {
	horizon := s.latest + time.Duration(s.callers-1)*w.Tail
	if w.Baseline.Spec.Finite() {
		horizon += time.Duration(s.callers) * w.Series.Slot
	}
	for _, f := range s.Faults {
		if !f.Action.Kind.AffectsClock() {
			horizon += f.Action.Duration
		}
	}
	for _, b := range s.HoldBacks {
		horizon += b.For
	}
	return horizon
}

// checkRecovery continues the last scene until long after its fault, beside a control.
func (w *walk) checkRecovery() {
	if w.first != wholeCopies || len(w.scene.Case.Faults) != 1 || w.Lease > runner.LongOutage {
		return
	}
	c, heals := recoveryCaseOf(w.Profile, w.scene)
	if !heals {
		return
	}
	c.Assented = false
	usual := w.Series.Kept("recovery", w.observeCalmRecovery)
	if !usual.IsWhole() {
		return
	}
	if suspected := w.watchRecovery(recoveryCase{Case: c}, usual); suspected != nil {
		w.confirmSuspicion(suspected)
	}
}

// pickRequest returns one of the scene's answered requests that may conflict and that match, or nil. Each kind of
// request of each client is equally likely, however often that polls.
func (w *walk) pickRequest(matches func(*evidence.Request) bool) *evidence.Request {
	var kinds []string
	rounds := map[string][]*evidence.Request{}
	for _, q := range w.scene.Contested() {
		if !q.Received.Happened() || runner.ClientIndex(q.Client) < 0 || !matches(q) {
			continue
		}
		kind := q.Client + q.Fate()
		if rounds[kind] == nil {
			kinds = append(kinds, kind)
		}
		if len(rounds[kind]) < maxRounds {
			rounds[kind] = append(rounds[kind], q)
		}
	}
	if len(kinds) == 0 {
		return nil
	}
	return pick(w.random, rounds[pick(w.random, kinds)])
}

func pick[T any](random *rand.Rand, choices []T) T { return choices[random.IntN(len(choices))] }

func (w *walk) oneIn(n int) bool { return w.random.IntN(n) == 0 }

// upTo returns a whole number of hops, at least one, with each order of magnitude equally likely.
func (w *walk) upTo(most time.Duration) time.Duration {
	hops := max(1, int64(most/runner.Hop))
	hops >>= w.random.IntN(bits.Len64(uint64(hops)))
	return time.Duration(hops-w.random.Int64N((hops+1)/2)) * runner.Hop
}
