package plan

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

// addLockFreeFaults interleaves rivals with each kind of request, and lets it fail.
func (p *collector) addLockFreeFaults() {
	var distinct []*evidence.Request
	defer func() { p.addSameProcess(distinct) }()
	seen := map[string]bool{}
	for _, r := range p.Solo.Requests {
		signature := r.Signature()
		if len(r.Effects) == 0 || seen[signature] {
			continue
		}
		seen[signature], distinct = true, append(distinct, r)
		add := func(kind *experiment.Class, c runner.Case, start time.Duration) {
			p.add(kind, func(w *tester) { w.interleave(c, max(0, start-p.TriggerDelay)) })
		}
		at := before(p.Solo, r)
		add(experiment.Contention, p.Solo.Case, p.TriggerDelay+time.Duration(len(seen)-1)*2*runner.Hop)
		add(experiment.Contention, p.Solo.Case, r.Sent.At)
		add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, p.Tail)), r.Sent.At)
		add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, runner.LongOutage+p.Tail)), r.Sent.At+runner.LongOutage)
		add(experiment.Kill, at.with(fault.Kill("c1")), r.Sent.At)
		add(experiment.ServerError, at.with(fault.ErrorReply(r.Server, "c1", 0)), r.Sent.At)
		add(experiment.Reset, at.with(fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.LostMessage, p.Solo.Case.At(r.Executed.At+runner.Hop/2, fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.Partition, at.with(fault.Isolate("c1", []string{r.Server}, discover.DefaultLease)), r.Sent.At)
		if p.Abilities[r.Server].Restart {
			add(experiment.Restart, at.with(fault.Restart(r.Server, fault.ProcessCrash, 0)), r.Sent.At)
		}
		add(experiment.ServerClockAhead, at.with(fault.ClockStep(r.Server, runner.LongOutage)), r.Sent.At)
	}
}

// interleave runs a case with rivals that start just after a given time.
func (w *tester) interleave(c runner.Case, start time.Duration) {
	for i := range w.Rivals {
		c.Starts = append(slices.Clip(c.Starts), start+time.Duration(i+1)*runner.Hop/10)
	}
	c.Horizon = start + w.TriggerDelay + 2*w.Tail
	r := w.Try(c)
	written := map[string]bool{}
	runner.ForEachWrite(w.Solo, func(q *evidence.Request, write evidence.Effect) {
		if w.Solo.LoginDuring(q) != nil { // Callers who share only an account do not contend.
			return
		}
		written[write.Key] = true
		if table, _, isRow := strings.Cut(write.Key, "/"); isRow && write.Basis != nil {
			written[table] = true // A statement that finds or inserts no row names only its table.
		}
	})
	r.Contended = slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		shares := slices.ContainsFunc(q.Keys, func(key string) bool { return written[key] }) ||
			slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return written[e.Key] })
		return q.Client != runner.ClientName(0) && (q.Blocked.Happened() || shares)
	})
}

// raceOutsideLocks lets a rival meet each kind of access to data that is made without the lock. The
// experiments with faults cover what is done under it.
func (w *tester) raceOutsideLocks(solo *runner.Run) {
	written, seen := map[string]bool{}, map[string]bool{}
	runner.ForEachWrite(solo, func(_ *evidence.Request, write evidence.Effect) {
		written[write.Key] = w.Program.Judges(write.Key) && !solo.LockKeys.Match(write.Key)
	})
	start, together := solo.Case.Starts[0], false
	for _, q := range solo.Requests {
		shared := slices.ContainsFunc(q.Effects, func(effect evidence.Effect) bool { return written[effect.Key] })
		if !shared || q.Hold != nil || solo.IsLockRequest(q) || seen[q.Signature()] || w.Backgrounds[q.Signature()] {
			continue
		}
		if seen[q.Signature()] = true; len(seen) > discover.MaxProbes {
			break
		}
		race := func(c runner.Case, rivalStart time.Duration) {
			c.Starts = append(slices.Clip(c.Starts), max(0, rivalStart))
			if q.Sent.At < w.BeforeTrigger(solo.Case, 0) { // Only another boot can meet a part of the boot.
				c.Starts[len(c.Starts)-1], c.Boots = start+runner.Hop/10, []time.Duration{0, runner.Hop / 10}
			}
			c.Horizon = max(start, rivalStart) + max(q.Sent.At-start, w.Contenders[0].Lead("")) + 2*w.Tail
			w.Try(c)
		}
		if !together {
			race(solo.Case, start+runner.Hop/10)
			together = true
		}
		// The rival sends the same request just after c1.
		twin := w.Contenders[0].FirstLike(q)
		if twin != nil && q.Sent.At-twin.Sent.At != start {
			race(solo.Case, q.Sent.At-twin.Sent.At+runner.Hop/10)
		}
		// Or it reads just before c1 writes, and goes on once c1 has released the lock.
		if write := nextWrite(solo, q); twin != nil && write != nil && !q.Has(evidence.Write) {
			delay := judge.Jitter
			if write.Hold != nil {
				delay = max(delay, solo.HeldUntil(write.Hold)-write.Sent.At+5*runner.Hop)
			}
			race(solo.Case.With(runner.PauseAtReply(twin, delay)), write.Sent.At-twin.Sent.At-runner.Hop/2)
		}
	}
}

// OutsideLocks returns the experiment for the data that a solo run uses without its lock.
func OutsideLocks(solo *runner.Run) Experiment {
	return Experiment{run: func(w *tester) { w.raceOutsideLocks(solo) }}
}

// nextWrite returns the first write after a read to what that has read, or nil.
func nextWrite(r *runner.Run, read *evidence.Request) *evidence.Request {
	for _, q := range r.Requests {
		writesIt := func(e evidence.Effect) bool { return e.Kind == evidence.Write && runner.Touches(read, e.Key) }
		if read.Sent.Before(q.Sent) && slices.ContainsFunc(q.Effects, writesIt) {
			return q
		}
	}
	return nil
}
