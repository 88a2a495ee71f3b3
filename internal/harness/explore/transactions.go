package explore

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/rules"
	"locksim/internal/simulator/database"
	"locksim/models"
)

// A program may take no lock and leave concurrency to its database. Then there
// are no holds to time a rival by, so the rival is timed by the statements.

// reliesOnTransactions reports whether a solo run shows no sign of a lock, and
// writes only where lost updates can be seen without one.
func (e *explorer) reliesOnTransactions(r *run) bool {
	if r.err != nil || len(r.Markers) > 0 || len(e.Program.Lock) > 0 {
		return false
	}
	writes := false
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			if effect.Kind == evidence.Grant || effect.Kind == evidence.Write && effect.Basis == nil {
				return false
			}
			writes = writes || effect.Data
		}
	}
	return writes
}

// discoverTransactions is discover for a program without a lock.
func (e *explorer) discoverTransactions(w *worker, solo *run, report *Report) bool {
	e.solo, e.rivals, e.baseline.Protected = solo, max(1, e.Clients-1), map[string]bool{}
	forEachWrite(solo, func(q *evidence.Request, write evidence.Effect) {
		if !write.Data {
			return
		}
		if signature := rules.Signature(q); !e.baseline.Protected[signature] {
			e.baseline.Protected[signature], e.tail = true, q.Executed.At+defaultLease
		}
		report.Lock.Data = addExample(report.Lock.Data, write.Key)
	})
	w.judge(solo)
	report.addGap(Gap{What: "mutual exclusion, and several faults together",
		Reason: "no lock was seen, so only lost updates and invariants are checked, under single faults"})
	if i := slices.IndexFunc(solo.Requests, writesBlindly); i >= 0 && !slices.ContainsFunc(e.Resources, hasInvariants) {
		report.addGap(Gap{What: "writes without a read", Blocking: true, Output: []string{solo.Requests[i].Text},
			Reason: "no lock was recognized, so they can be judged only by an --invariant"})
	}
	e.describeExit(report)
	if report.Fingerprint = solo.fingerprint(); w.observe(0, 0).fingerprint() != report.Fingerprint {
		report.addGap(nondeterminism)
		return false
	}
	return true
}

// writesBlindly reports whether a request replaces data of which it has read nothing.
func writesBlindly(r *evidence.Request) bool {
	return slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool { return e.Data && !e.Relative }) &&
		!slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool { return r.BasedOn(e) != nil })
}

func hasInvariants(r models.Resource) bool {
	db, ok := r.(database.Resource)
	return ok && len(db.Setup().Invariants) > 0
}

// addTransactionFaults interleaves rivals with each kind of statement, and lets it fail.
func (p *planner) addTransactionFaults() {
	seen := map[string]bool{}
	for _, r := range p.solo.Requests {
		signature := rules.Signature(r)
		if len(r.Effects) == 0 || seen[signature] {
			continue
		}
		seen[signature] = true
		add := func(kind *experiment.Class, c Case, start time.Duration) {
			p.add(kind, func(w *worker) { w.interleave(c, start) })
		}
		at := before(p.solo, r)
		add(experiment.Contention, p.solo.source, time.Duration(len(seen)-1)*2*hop)
		add(experiment.Contention, p.solo.source, r.Sent.At)
		add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, p.tail)), r.Sent.At)
		add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, longOutage+p.tail)), r.Sent.At+longOutage)
		add(experiment.Kill, at.with(fault.Kill("c1")), r.Sent.At)
		add(experiment.ServerError, at.with(fault.ErrorReply(r.Server, "c1", 0)), r.Sent.At)
		add(experiment.Reset, at.with(fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.LostMessage, p.solo.source.at(r.Executed.At+hop/2, fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.Partition, at.with(fault.Isolate("c1", []string{r.Server}, defaultLease)), r.Sent.At)
		add(experiment.Restart, at.with(fault.Restart(r.Server, fault.ProcessCrash, 0)), r.Sent.At)
		add(experiment.ServerClockAhead, at.with(fault.ClockStep(r.Server, longOutage)), r.Sent.At)
	}
}

// interleave runs a case with rivals that start just after a given time.
func (w *worker) interleave(c Case, start time.Duration) {
	for i := range w.rivals {
		c.Starts = append(slices.Clip(c.Starts), start+time.Duration(i+1)*hop/10)
	}
	c.Horizon = start + 2*w.tail
	r := w.try(c)
	written := map[string]bool{}
	forEachWrite(w.solo, func(_ *evidence.Request, write evidence.Effect) { written[write.Key] = true })
	r.contended = slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		return q.Client != clientName(0) && (q.Blocked.Happened() || slices.ContainsFunc(q.Keys, func(key string) bool { return written[key] }))
	})
}
