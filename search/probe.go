package search

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/trial"
)

// Probe asks what breaks one use of a lock, danger by danger. It has watched the use once,
// with nothing wrong. It is for one goroutine; see [Probe.Again].
type Probe struct {
	Use
	// Took is when the holder got the lock, and Term for how long it was promised.
	Took, Term time.Duration
	// Window is for how long after that dangers are let strike: beyond, all is the same again.
	Window time.Duration
	// Token: the lock comes with a fencing token.
	Token bool
	// Writes: the holder writes to the store. A program may have its data elsewhere; then nothing is
	// known of that.
	Writes bool
	// Votes is on how many servers the lock stands; 0 for one.
	Votes  int
	*tally // apart, so that Again reads none of it while others count

	stopped  func() error // why no more runs are made; nil for never
	runner   *trial.Runner
	scene    scene
	points   []point
	renewals []time.Duration
	base     fault.Schedule // the faults of every run
	rounds   int            // how often the holder writes where a danger lasts,
	few      int            // and where it is over at once
	beat     time.Duration  // from one write of the holder to the next
	patience time.Duration  // of the other client, before it asks again
	retry    time.Duration  // from one attempt of the other client to the next
	starves  bool           // nobody gets it after the first holder, though nothing goes wrong
	queues   bool           // who asks waits in the service, and need not ask again
	blocks   time.Duration  // how long a dead holder keeps the lock
	most     int            // at how many points a danger is tried, at most
	computes bool           // the other client computes before it writes
	uneven   bool           // the last replica hears of everything later than the others
	home     string         // the server that the holder contacts first
	holders  map[int]trial.Script
	late     *Probe // see afterSilence
	// burst is the start of the holder's work. Its rounds are included in rounds and few.
	burst burst
}

// tally is what adds up over the runs.
type tally struct {
	// Learns is the longest that a holder went on after another had got its lock.
	Learns time.Duration
	// Runs counts them.
	Runs int
	// coverage accounts for the runs of the fault that is being tried.
	coverage Coverage
	// events is how much of eventBudget has been used.
	events int
}

// mostEvents is how many a run may have for thousands of them to take minutes at most.
const mostEvents = 25_000

// NewProbe watches a use. The error says why it cannot be asked about: it breaks without
// any danger, or nobody gets the lock. Close the Probe after use.
func NewProbe(u Use) (*Probe, error) { return newProbe(u, nil) }

func newProbe(u Use, base fault.Schedule) (*Probe, error) {
	if u.Away < 0 {
		return nil, fmt.Errorf("restart-delay %s: want 0s or more", u.Away)
	}
	if u.Renew < 0 || u.Work < 0 {
		return nil, fmt.Errorf("renew %s, work %s: want 0s or more", u.Renew, u.Work)
	}
	if u.Repeats < 0 {
		return nil, fmt.Errorf("repeats %d: want 0 or more", u.Repeats)
	}
	p := &Probe{Use: u, base: base, beat: beat, runner: trial.NewRunner(), tally: &tally{}}
	err := p.watch()
	if err == nil {
		return p, nil
	}
	p.Close()
	if errors.Is(err, trial.ErrSpec) && u.Renew > 0 {
		without := u
		without.Renew = 0
		if q, other := newProbe(without, base); other == nil {
			q.Close()
			return nil, fmt.Errorf("renew %s: want 0s: this lock renews itself, or needs no renewal", u.Renew)
		}
	}
	return nil, err
}

// Close gives up its memory.
func (p *Probe) Close() { p.runner.Close() }

// Again is the same probe for another goroutine, with no runs yet. Close it too.
func (p *Probe) Again() *Probe {
	q := *p
	q.runner, q.tally, q.holders, q.late = trial.NewRunner(), &tally{}, nil, nil
	return &q
}

// Bare is the same use where the lock stands on a bare majority of its servers, since the
// others could not be reached when it was taken; nil where it does not stand on several.
func (p *Probe) Bare() *Probe { return p.bare(&Coverage{}) }

// bare is Bare, and records in coverage if the lock does not work on a bare majority.
func (p *Probe) bare(coverage *Coverage) *Probe {
	if p.Votes < 3 || len(p.base) > 0 {
		return nil
	}
	bare, err := newProbe(p.Use, p.scene.bare("c1"))
	if err != nil {
		coverage.count("on a bare majority of the servers "+failure(err), 1)
	}
	return bare
}

// run runs spec with faults on top of what is wrong all the time.
func (p *Probe) run(spec *trial.Spec, faults fault.Schedule) (*trial.Result, error) {
	if p.stopped != nil && p.stopped() != nil {
		return nil, p.stopped()
	}
	p.Runs++
	spec.Schedule = extended(nil, slices.Concat(p.base, faults))
	r, err := p.runner.Run(spec)
	p.events += r.Events
	return &r, err
}

// spec is the holder at work for so many rounds, and another who asks from an instant on.
func (p *Probe) spec(from, every time.Duration, rounds int) trial.Spec {
	each := p.beat
	if p.Work > 0 {
		rest := p.Work - p.burst.length()
		each = max(100*time.Millisecond, (rest / time.Duration(rounds-p.burst.rounds)).Round(time.Millisecond))
	}
	if p.holders == nil {
		p.holders = map[int]trial.Script{}
	}
	if p.holders[rounds] == nil {
		p.holders[rounds] = p.holder(rounds, each, retryInterval(p.Term), p.burst)
	}
	s := p.Use.spec(p.holders[rounds], other(from, every, p.contenderWork()))
	s.Horizon = p.Took + p.burst.length() + time.Duration(rounds-p.burst.rounds)*each + p.aftermath()
	if p.uneven {
		p.scene.delayLastReplica(&s)
	}
	return s
}

// aftermath is how long an ordinary run may continue after the holder's work.
func (p *Probe) aftermath() time.Duration { return 8*p.Term + 2*time.Minute }

// watch learns the lock's term, and where dangers can strike.
func (p *Probe) watch() error {
	spec := p.spec(time.Minute, retryInterval(p.Work), 3)
	r, err := p.run(&spec, nil)
	if err != nil {
		return err
	}
	accepted := func(e history.Event) bool { return e.Kind == history.Write && e.Outcome == history.OK }
	p.Writes = slices.ContainsFunc(r.History.Events, accepted)
	granted := p.grant(r.History)
	if err := p.workload().inspect(p, r.History); err != nil {
		return err
	}
	if !granted {
		return fmt.Errorf("nobody gets this lock within %s, even without any fault", r.History.End)
	}
	term := cmp.Or(p.Term, 10*time.Second)
	p.patience, p.beat = patience(term), max(beat, term/often)
	p.rounds = min(int(max(term, p.Renew+2*time.Second)/p.beat)+1, mostEvents)
	if retryInterval(p.Term) > time.Second {
		p.holders = nil // The first script was made before the TTL was known.
	}
	spec = p.spec(time.Hour, p.patience, p.rounds)
	spec.Bound = surveyBound
	if r, err = p.run(&spec, nil); err != nil {
		return err
	}
	if p.Work == 0 && !renewed(r.History) {
		if r.History.Stopped == history.Bound && p.Term > 0 && p.Renew > p.Term && worked(r.History) == r.History.End {
			return fmt.Errorf("renew %s: want less than the TTL of %s", p.Renew, p.Term)
		}
		p.Work, p.holders = term/2, nil // which did not know how long they work
	}
	if p.Window = cmp.Or(p.Work, term); p.Work > 0 {
		p.rounds = 3
	}
	if p.burst = p.planBurst(r.History); p.burst.rounds > 0 {
		p.rounds, p.holders = p.rounds+p.burst.rounds, nil
		if p.Work == 0 { // The burst replaces ordinary rounds.
			p.rounds -= int(p.burst.length()/p.beat) + 1
		}
	}
	spec = p.spec(p.Took+500*time.Millisecond, p.patience, p.rounds)
	spec.Bound = surveyBound
	w := newWatcher(true, &spec)
	p.runner.Watch = w.pass
	r, err = p.run(&spec, nil)
	p.runner.Watch = nil
	if err != nil {
		return err
	}
	if r.Events > mostEvents+p.burst.rounds*eventsPerRound || r.History.Stopped == history.Bound {
		return p.tooManyEvents()
	}
	p.scene = look(p.runner.World(), spec.Cast.Resources)
	p.scene.away = p.Away
	p.scene.elects = slices.ContainsFunc(r.History.Events, func(e history.Event) bool { return e.Kind == history.Elected })
	p.points = w.points
	p.most = max(12, min(40, 60_000/r.Events)) // what a run costs decides how many there are
	p.habits(r.History)
	p.workload().adjust(p)
	p.nearly(r.History)
	o := judge(r)
	if p.starves = o.starved; o.two || o.data {
		return p.workload().explain(p, breaks(&r.Verdicts)[0])
	}
	p.length()
	return nil
}

// patience is how long the other client waits after a refusal: about 2 s, more in a long term,
// and so that it asks again just when a term is over that it has seen begin.
func patience(term time.Duration) time.Duration {
	const about, most = 2 * time.Second, 60
	return (term / min(max(1, term/about), most)).Round(time.Millisecond)
}

// renewed tells whether the lock was ever prolonged, by its holder or by itself.
func renewed(h *history.History) bool {
	return slices.ContainsFunc(h.Events, func(e history.Event) bool { return e.Kind == history.Return && e.Verb == history.Extend })
}

// worked is when the holder gives its lock back; the end of the run if it never does.
func worked(h *history.History) time.Duration {
	for i := range h.Events {
		if e := &h.Events[i]; e.Who == "c1" && (e.Kind == history.Doubt || e.Kind == history.End) {
			return e.At
		}
	}
	return h.End
}

// grant learns from the first grant of the holder, and reports whether there is one.
func (p *Probe) grant(h *history.History) bool {
	for i := range h.Events {
		e := &h.Events[i]
		if e.Who == "c1" && e.Kind == history.Return && e.Verb == history.Acquire && e.Outcome == history.OK {
			p.Took, p.Term, p.Token = e.At, e.Term, e.Token != 0
			if e.Votes != "" {
				p.Votes = strings.Count(e.Votes, ",") + 1
			}
			return true
		}
	}
	return false
}

// habits are when the lock is renewed, and how the other client asks.
func (p *Probe) habits(h *history.History) {
	asked, last := 0, time.Duration(0)
	for i := range h.Events {
		e := &h.Events[i]
		switch {
		case e.Who == "c1" && e.Kind == history.Send && p.home == "":
			p.home = p.scene.server(e.Peer).name
		case e.Who == "c2" && e.Kind == history.Call && e.Verb == history.Acquire:
			asked, last, p.retry = asked+1, e.At, e.At-last
		case e.Who == "c1" && e.Kind == history.Return && e.Verb == history.Extend && e.Outcome == history.OK:
			p.renewals = append(p.renewals, e.At)
		case e.Who == "c1" && e.Kind == history.Call && e.Verb == history.Release && p.Work > 0:
			p.Window = e.At - p.Took // to the end of the work
		}
	}
	p.queues = asked == 1
	p.retry = cmp.Or(p.retry, p.patience)
}

// length decides how long dangers are let strike, and how long the holder works for that.
func (p *Probe) length() {
	p.few = p.rounds
	if p.Work > 0 {
		p.measureBlocking(10 * time.Minute)
		return
	}
	if n := len(p.renewals); n > 0 { // from one renewal to the next all is the same again
		last := 0
		if p.Renew == 0 { // but for a service that counts in ticks of its own, as ZooKeeper
			last = min(2, n-1)
		}
		p.Window = p.renewals[last] - p.Took + time.Second
	}
	p.few = cmp.Or(p.burst.rounds, min(p.rounds, int((2*p.Window+3*time.Second)/p.beat)))
	p.measureBlocking(24 * time.Hour)
	p.rounds = p.burst.rounds + int((p.Window+p.longest()+3*time.Second)/p.beat)
}

// measureBlocking finds how long a silent holder keeps the lock, which is how long faults must last.
// It tries a dead process and a dead machine, because a service may detect one sooner than
// the other. It gives up after three leases plus patience.
func (p *Probe) measureBlocking(patience time.Duration) {
	if !p.workload().scripted() { // A program's lock lasts exactly one TTL.
		return
	}
	for _, silent := range []bool{true, false} {
		if wait := p.waitAfterDeath(silent, 0, patience); wait != Long {
			p.blocks = max(p.blocks, wait)
		}
	}
}

// nearly adds points at which nothing happens yet, but where little is left: shortly before
// the holder renews the lock, writes, or gives up.
func (p *Probe) nearly(h *history.History) {
	const before = 20 * time.Millisecond
	instants := slices.Clone(p.renewals)
	for _, at := range p.points {
		if at.precedesWrite() {
			instants = append(instants, at.at)
		}
	}
	for i := range h.Events {
		if e := &h.Events[i]; e.Who == "c1" && e.Kind == history.Doubt && e.Why == history.DoubtDeadline {
			instants = append(instants, e.At)
			p.points = append(p.points, at("c1", max(0, e.At-before)))
		}
	}
	for _, instant := range instants {
		for _, name := range p.scene.names() {
			p.points = append(p.points, at(name, max(0, instant-before)))
		}
	}
	slices.SortStableFunc(p.points, earlier)
}

// longest is the longest that a danger lasts: beyond, nothing new can come.
func (p *Probe) longest() time.Duration {
	return max(p.Term, p.blocks, 10*time.Second)*11/10 + p.Renew + time.Second
}

// Blocked is how long the next one waits for the lock of a holder whose machine dies, so that
// no connection is closed, if the clocks of the servers are set back by so much meanwhile;
// Long if it does not get it within a day and three terms.
func (p *Probe) Blocked(back time.Duration) time.Duration {
	return p.waitAfterDeath(true, back, 24*time.Hour)
}

// waitAfterDeath kills the holder, with its machine if silent is set, and returns how long the
// contender waits. It is Long unless the contender was seen to acquire the lock.
func (p *Probe) waitAfterDeath(silent bool, back, patience time.Duration) time.Duration {
	spec := p.spec(p.Took+2*time.Millisecond, p.patience, p.few)
	spec.Horizon = patience + 3*p.Term
	dies := at("c1", p.Took+min(time.Second, p.Window/2))
	faults := dies.inject(fault.Kill("c1"))
	if names := p.scene.names(); silent && len(names) > 0 {
		faults = append(dies.inject(fault.Isolate("c1", names, 0)), faults...)
	}
	for _, name := range p.scene.names() {
		if back > 0 {
			faults = append(faults, fault.At(p.Took+2*time.Second).Do(fault.ClockStep(name, -back)))
		}
	}
	r, err := p.run(&spec, faults)
	if err != nil {
		return Long
	}
	return judge(r).wait
}

// left is for how long the lock still stands at an instant.
func (p *Probe) left(at time.Duration) time.Duration { return p.since(at) + p.Term - at }

// since is when the term began that stands at an instant.
func (p *Probe) since(at time.Duration) time.Duration {
	from := p.Took
	for _, renewed := range p.renewals {
		if renewed <= at {
			from = renewed
		}
	}
	return from
}
