package plan

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// addLockFreeFaults interleaves rivals with each kind of request, and lets it fail.
func (p *collector) addLockFreeFaults() {
	var distinct []*evidence.Request
	seen := map[string]bool{}
	for _, r := range p.Solo.Requests {
		if (len(r.Effects) > 0 || r.Acknowledges) && !seen[r.Signature()] {
			seen[r.Signature()], distinct = true, append(distinct, r)
		}
	}
	places := merge(p.Solo, distinct)
	for i, r := range places {
		add := func(kind *experiment.Class, c runner.Case, start time.Duration) {
			p.add(kind, func(w *tester) { w.meet(c, max(0, start-p.TriggerDelay)) })
		}
		at := before(p.Solo, r.Request)
		if i == 0 { // The interleavings have the other places.
			add(experiment.Contention, p.Solo.Case, p.TriggerDelay)
		}
		if r.stalls {
			add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, p.Tail)), r.Sent.At)
			add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, runner.LongOutage+p.Tail)), r.Sent.At+runner.LongOutage)
		}
		add(experiment.ServerError, at.with(fault.ErrorReply(r.Server, "c1", 0)), r.Sent.At)
		meetAfter := func(class *experiment.Class, c runner.Case, duration time.Duration) {
			add(class, c, r.Sent.At+duration)
		}
		addCallFaults(at, meetAfter)
		if !r.interrupts {
			continue
		}
		p.add(experiment.Kill, func(w *tester) { w.meetRemains(at.with(fault.Kill("c1")), max(0, r.Sent.At-p.TriggerDelay)) })
		add(experiment.Reset, at.with(fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.LostMessage, p.Solo.Case.At(r.Executed.At+runner.Hop/2, fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.Partition, at.with(fault.Isolate("c1", []string{r.Server}, discover.DefaultLease)), r.Sent.At)
		addOneWayFaults(at, meetAfter)
		if c, recovered := unknownOutcome(p.Solo, r.Request); recovered > 0 {
			meetAfter(experiment.Partition, c, recovered)
		}
		for _, mode := range p.Restarts[r.Server] {
			add(experiment.Restart, at.with(fault.Restart(r.Server, mode, 0)), r.Sent.At)
		}
		add(experiment.ServerClockAhead, at.with(fault.ClockStep(r.Server, runner.LongOutage)), r.Sent.At)
	}
	p.addIdleReset()
	p.addSameProcess(places)
}

// describeSparedMemory reports a Redis with an eviction policy. Its memory is filled only to take a lock away.
func (p *collector) describeSparedMemory(report *findings.Report) {
	mayBeEvicted := func(q *evidence.Request) bool { return p.Abilities[q.Server].Fill && q.WritesData() }
	if p.Evicts && slices.ContainsFunc(p.Solo.Requests, mayBeEvicted) {
		report.AddGap(runner.Gap{What: "the eviction of data",
			Reason: "without a lock the memory never fills up, and a real Redis can evict any one of the keys that belong together"})
	}
}

// addIdleReset breaks a connection that has chosen its isolation level, in its longest pause before the work. A pool that pings
// then replaces it unnoticed, where a reset during the work would fail that.
func (p *collector) addIdleReset() {
	var (
		previous, afterPause *evidence.Request
		longest              time.Duration
	)
	for _, q := range p.Solo.Requests {
		if previous == nil && !q.SetsIsolation || previous != nil && q.Socket != previous.Socket {
			continue
		}
		if len(q.Effects) > 0 {
			break
		}
		if previous != nil && !previous.LeavesTransactionOpen && q.Sent.At-previous.Received.At >= longest {
			afterPause, longest = q, q.Sent.At-previous.Received.At
		}
		previous = q
	}
	if afterPause != nil {
		c := before(p.Solo, afterPause).with(fault.Reset("c1", afterPause.Server))
		p.addUncontended(experiment.Reset, func(w *tester) { w.Try(c) })
	}
}

func commits(r *runner.Run, q *evidence.Request) bool {
	return slices.ContainsFunc(r.Requests, func(write *evidence.Request) bool { return write.CommittedBy == q })
}

// meetRemains is meet for a case in which c1 dies. If a rival fails on what is left, another run shows whether that lasts.
func (w *tester) meetRemains(c runner.Case, start time.Duration) {
	if r := w.meet(c, start); r.IsWhole() {
		if failed, _ := r.Trace().FailureAfter(runner.ClientName(0)); failed != nil {
			w.meet(c, start+patience+time.Second)
		}
	}
}

// meet runs a case with rivals that start just after a given time.
func (w *tester) meet(c runner.Case, start time.Duration) *runner.Run {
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
	shares := func(q *evidence.Request) bool {
		return slices.ContainsFunc(q.Keys, func(key string) bool { return written[key] }) ||
			slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return written[e.Key] })
	}
	// If a fault keeps c1 from inserting a unique value, the rival stores that in a record with another generated key.
	// In series it is refused for that value, or its upsert finds c1's record.
	sharesInSeries := func(q *evidence.Request) bool {
		return w.InSeries != nil && slices.ContainsFunc(w.InSeries.Requests, func(later *evidence.Request) bool {
			return later.Client == q.Client && later.Signature() == q.Signature() && shares(later)
		})
	}
	r.Contended = slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return q.Client != runner.ClientName(0) && (q.Blocked.Happened() || shares(q) || q.WritesData() && sharesInSeries(q))
	})
	return r
}
