package search

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"locksim/internal/experiment"
	"locksim/models"
	"locksim/models/lease"
	"locksim/models/resource"
)

// Table is all that breaks one use of a lock, and what would save it.
type Table struct {
	*Probe
	// Answers are about all dangers, the likeliest first.
	Answers []Answer
	// Common are the dangers that break the ideal lease as well, and not much later: every
	// lock with a term has them.
	Common []string
	// Silent is how long the next one waits for the lock of a holder whose whole machine has
	// died, so that no connection was closed; and Blocked is the same if the clocks of the servers
	// are set back by a minute meanwhile.
	Silent, Blocked time.Duration
	Cures           []Cure
	// Stopped: not all dangers were asked about, and what they come to is not known.
	Stopped bool
	// Coverage accounts for the runs of all answers.
	Coverage Coverage
	// UntestedCures are the mitigations that are missing from Cures because they could not be
	// tested. Their NotTested field says why.
	UntestedCures []Cure
}

// MaxDuration is the longest pause or partition that was tried. Outages were tried for at least as long.
func (t *Table) MaxDuration() time.Duration { return t.longest() }

// NotModelled lists the server faults that a real deployment can have but that the model, as it is
// configured, cannot. A fault without an answer that is not in this list cannot happen.
func (t *Table) NotModelled() []string {
	var covered []string
	if system, ok := t.System.(interface{ About() models.About }); ok {
		covered = slices.Clone(system.About().Impossible)
	}
	for _, d := range t.Dangers() {
		covered = append(covered, d.Name)
	}
	missing := []string{}
	for _, class := range []*experiment.Class{
		experiment.Restart, experiment.Failover, experiment.SplitBrain, experiment.Partition, experiment.Hang, experiment.PowerLoss, experiment.FullMemory,
	} {
		if !slices.Contains(covered, class.Break.ID) {
			missing = append(missing, class.Break.ID)
		}
	}
	return missing
}

// Ask asks what breaks u, and tries the cures. What it finds does not depend on how many
// processors there are. Told, unless nil, is called now and then with how much is done, from
// 0 to 1. When ctx is done it returns what it has by then, with the error of ctx.
func Ask(ctx context.Context, u Use, told func(done float64)) (*Table, error) {
	work := &crew{ctx: ctx, told: told, share: 0.6}
	t, err := ask(u, work)
	if err != nil {
		return nil, err
	}
	defer t.Close()
	if t.Stopped = ctx.Err() != nil; !t.Stopped {
		t.Silent, t.Blocked = t.Probe.Blocked(0), t.Probe.Blocked(time.Minute)
		t.Common = common(t)
		t.cure(work)
	}
	return t, ctx.Err()
}

// Look is Ask without the cures, and without what is common to all locks.
func Look(ctx context.Context, u Use, told func(done float64)) (*Table, error) {
	t, err := ask(u, &crew{ctx: ctx, told: told, share: 1})
	if err != nil {
		return nil, err
	}
	t.Close()
	return t, ctx.Err()
}

// Compare looks what breaks each of many systems, in a use that is the same for
// all: the holder works on for as long as it takes, and renews three times a term where its
// lock does not do so by itself. The error is that of ctx, or about a system that cannot be
// asked about.
func Compare(ctx context.Context, systems []models.System, told func(done float64)) ([]*Table, error) {
	var list []*Table
	for i, system := range systems {
		t, err := Look(ctx, Renewing(system), func(done float64) { told((float64(i) + done) / float64(len(systems))) })
		if err != nil {
			return list, err
		}
		list = append(list, t)
	}
	return list, nil
}

// Renewing is the use of a system in which the lock is renewed, if it can be.
func Renewing(system models.System) Use {
	u := Use{System: system, Store: resource.Plain("doc")}
	p, err := NewProbe(u)
	if err != nil {
		return u
	}
	p.Close()
	if p.Work == 0 || p.Term == 0 {
		return u // it renews itself, or need not be renewed
	}
	again := u
	again.Renew = p.Term / 3
	if p, err = NewProbe(again); err != nil {
		return u
	}
	p.Close()
	return again
}

// ask asks about all dangers.
func ask(u Use, work *crew) (*Table, error) {
	p, err := NewProbe(u)
	if err != nil {
		return nil, err
	}
	all := p.Dangers()
	t := &Table{Probe: p, Answers: make([]Answer, len(all))}
	bare := p.bare(&t.Coverage)
	if bare != nil {
		defer bare.Close()
	}
	others := phases(u)
	if missing := len(startDelays()) - len(others); missing > 0 && u.workload().scripted() {
		t.Coverage.count("the workload fails without a fault if it starts later", missing)
	}
	for _, other := range others {
		defer other.Close()
	}
	for _, each := range append(others, p, bare) {
		if each != nil {
			each.stopped = work.ctx.Err
		}
	}
	var totals sync.Mutex
	work.each(len(all), func(i int) {
		a, runs, learns := askBoth(p, bare, all[i])
		for _, other := range others {
			if all[i].Sized && all[i].befalls == client && !a.Coverage.exhausted() {
				own := other.Again()
				b := own.Ask(all[i])
				a.least(&b)
				runs += own.Runs
				own.Close()
			}
		}
		if work.ctx.Err() != nil {
			return // it was not tried everywhere
		}
		t.Answers[i] = a
		totals.Lock()
		defer totals.Unlock()
		t.Coverage.merge(a.Coverage)
		t.Runs, t.Learns = t.Runs+runs, max(t.Learns, learns)
	})
	t.Answers = slices.DeleteFunc(t.Answers, func(a Answer) bool { return a.Name == "" }) // not asked any more
	return t, nil
}

// phases is the same use with a holder who comes at other moments of whatever its servers, or
// the other client, do every so often.
func phases(u Use) []*Probe {
	var list []*Probe
	if !u.workload().scripted() {
		return nil
	}
	for _, u.phase = range startDelays() {
		if p, err := NewProbe(u); err == nil {
			list = append(list, p)
		}
	}
	return list
}

func startDelays() []time.Duration {
	return []time.Duration{700 * time.Millisecond, 1300 * time.Millisecond, 1900 * time.Millisecond}
}

// askBoth asks about a danger, and where it does nothing once more with the lock on a bare
// majority of its servers.
func askBoth(p, bare *Probe, d Danger) (a Answer, runs int, learns time.Duration) {
	own := p.Again()
	defer own.Close()
	a = own.Ask(d)
	if bare == nil || a.Harmful() && !a.outage() || d.befalls != server {
		return a, own.Runs, own.Learns
	}
	other := bare.Again()
	defer other.Close()
	b := other.Ask(d)
	if b.Harmful() && (!a.Harmful() || !b.outage()) {
		b.Bare = bare.Votes
		a, b = b, a
	}
	a.account(b.Coverage)
	return a, own.Runs + other.Runs, max(own.Learns, other.Learns)
}

// common asks what the ideal lease suffers from in the same use.
func common(t *Table) []string {
	u := t.Use
	u.System, u.Program = lease.Ideal{TTL: t.Term}, nil
	if u.Renew == 0 && (t.Work == 0 || len(t.renewals) > 0) {
		u.Renew = t.Term / 3
	}
	ideal, err := NewProbe(u)
	if err != nil {
		return nil
	}
	defer ideal.Close()
	var list []string
	for _, d := range ideal.Dangers() {
		a := t.Of(d.Name)
		if !d.Sized || !a.Harmful() {
			continue
		}
		o := ideal.Ask(d)
		if a.Two.Yes && o.Two.Yes && a.Two.Size >= o.Two.Size*9/10 || (!a.Two.Yes || d.is(experiment.LateMessage)) && o.Data.Yes {
			list = append(list, d.Name)
		}
	}
	return list
}

// Of is the answer about a danger; the zero value where that cannot befall the lock.
func (t *Table) Of(danger string) Answer {
	if i := slices.IndexFunc(t.Answers, func(a Answer) bool { return a.Name == danger }); i >= 0 {
		return t.Answers[i]
	}
	return Answer{}
}

// Until is until when after the lock was taken a danger that is over at once has to strike; 0
// for nearly always.
func (t *Table) Until(l *Limit) time.Duration {
	last := time.Duration(0)
	for _, s := range l.Spans {
		last = max(last, s.To)
	}
	if last > t.Window/2 {
		return 0
	}
	return last
}

// crew runs the phases of a search on the worker pool, and reports their progress as a whole.
type crew struct {
	ctx         context.Context
	told        func(float64)
	done, share float64 // of all the work: done before, and what comes now
}

// each calls f for 0 to n-1, unless the context is done.
func (c *crew) each(n int, f func(int)) {
	var pool experiment.Pool
	if c.told != nil {
		pool.Progress = func(finished int) { c.told(c.done + c.share*float64(finished)/float64(n)) }
	}
	pool.Run(c.ctx, n, func(jobs iter.Seq[int]) {
		for i := range jobs {
			f(i)
		}
	})
	c.done, c.share = c.done+c.share, 1-c.done-c.share
}
