package explore

import (
	"slices"
	"strings"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/simulator/database"
	"locksim/models"
)

// A program may take no lock, and leave concurrency to transactions, optimistic retries or unique
// keys. Then there are no holds to time a rival by, so the rival is timed by the requests.

// discoverLockFree is discoverLock for a program without a lock.
func (d *discovery) discoverLockFree(solo *run) bool {
	if calls := slices.DeleteFunc(d.opaqueCalls(solo), d.isDeclaredOnce); len(calls) > 0 {
		gap := opaqueGap(calls[0], "so a lock or a condition there would let every copy through; "+
			"if they are neither, name them with --once or --ignore-data")
		gap.Blocking = true
		d.count(solo)
		d.report.addGap(gap)
		return false
	}
	d.solo, d.rivals, d.lease, d.baseline.Protected = solo, max(1, d.Clients-1), defaultLease, map[string]bool{}
	forEachWrite(solo, func(q *evidence.Request, write evidence.Effect) {
		if !write.Data {
			return
		}
		if signature := q.Signature(); !d.baseline.Protected[signature] {
			d.baseline.Protected[signature], d.tail = true, q.Executed.At+defaultLease
		}
		d.report.Lock.Data = addExample(d.report.Lock.Data, write.Key)
	})
	if d.report.Fingerprint = solo.fingerprint(); !d.sharesBoots() && !d.repeats(solo, d.report) {
		d.assess(solo)
		return false
	}
	if !d.finishStudy(d.beginStudy(solo, d.contenders[0])) {
		return false
	}
	d.assess(solo)
	d.report.addGap(Gap{What: "mutual exclusion, recovery, and several faults together",
		Reason: "no key acts as a lock, so only the data and the effects are checked, under single faults"})
	blind := solo.Unjudged(d.withoutLogins(solo, d.contenders[0]))
	if blind != nil && len(d.Checks) == 0 && !slices.ContainsFunc(d.Resources, hasInvariants) {
		d.report.addGap(Gap{What: "writes without a read", Blocking: true, Output: []string{blind.Text},
			Reason: "no lock was recognized, so no outcome could be wrong; name the lock with --lock, " +
				"say what is right with --once, --invariant or --check, or exempt them with --ignore-data"})
	}
	if i := slices.IndexFunc(solo.Requests, func(r *evidence.Request) bool { return r.Census }); i >= 0 {
		d.report.addGap(Gap{What: "a connection or subscription as a lock", Blocking: true, Output: []string{solo.Requests[i].Text},
			Reason: "the program takes no key as a lock, but asks which other clients are there, so a dead or paused holder may go unnoticed"})
	}
	d.describeSoleOwner(solo)
	d.describeData(solo)
	d.describeExit()
	return true
}

func (d *discovery) isDeclaredOnce(write evidence.Effect) bool { return d.Once.MatchData(write.Key) }

func hasInvariants(r models.Resource) bool {
	db, ok := r.(database.Resource)
	return ok && len(db.Setup().Invariants) > 0
}

// addLockFreeFaults interleaves rivals with each kind of request, and lets it fail.
func (p *planner) addLockFreeFaults() {
	var distinct []*evidence.Request
	defer func() { p.addSameProcess(distinct) }()
	seen := map[string]bool{}
	for _, r := range p.solo.Requests {
		signature := r.Signature()
		if len(r.Effects) == 0 || seen[signature] {
			continue
		}
		seen[signature], distinct = true, append(distinct, r)
		add := func(kind *experiment.Class, c Case, start time.Duration) {
			p.add(kind, func(w *worker) { w.interleave(c, max(0, start-p.headway)) })
		}
		at := before(p.solo, r)
		add(experiment.Contention, p.solo.source, p.headway+time.Duration(len(seen)-1)*2*hop)
		add(experiment.Contention, p.solo.source, r.Sent.At)
		add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, p.tail)), r.Sent.At)
		add(experiment.StatementPause, at.with(fault.Pause("c1", fault.GC, longOutage+p.tail)), r.Sent.At+longOutage)
		add(experiment.Kill, at.with(fault.Kill("c1")), r.Sent.At)
		add(experiment.ServerError, at.with(fault.ErrorReply(r.Server, "c1", 0)), r.Sent.At)
		add(experiment.Reset, at.with(fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.LostMessage, p.solo.source.at(r.Executed.At+hop/2, fault.Reset("c1", r.Server)), r.Sent.At)
		add(experiment.Partition, at.with(fault.Isolate("c1", []string{r.Server}, defaultLease)), r.Sent.At)
		if p.abilities[r.Server].Restart {
			add(experiment.Restart, at.with(fault.Restart(r.Server, fault.ProcessCrash, 0)), r.Sent.At)
		}
		add(experiment.ServerClockAhead, at.with(fault.ClockStep(r.Server, longOutage)), r.Sent.At)
	}
}

// interleave runs a case with rivals that start just after a given time.
func (w *worker) interleave(c Case, start time.Duration) {
	for i := range w.rivals {
		c.Starts = append(slices.Clip(c.Starts), start+time.Duration(i+1)*hop/10)
	}
	c.Horizon = start + w.headway + 2*w.tail
	r := w.try(c)
	written := map[string]bool{}
	forEachWrite(w.solo, func(q *evidence.Request, write evidence.Effect) {
		if w.solo.loginDuring(q) != nil { // Callers who share only an account do not contend.
			return
		}
		written[write.Key] = true
		if table, _, isRow := strings.Cut(write.Key, "/"); isRow && write.Basis != nil {
			written[table] = true // A statement that finds or inserts no row names only its table.
		}
	})
	r.contended = slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		shares := slices.ContainsFunc(q.Keys, func(key string) bool { return written[key] }) ||
			slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return written[e.Key] })
		return q.Client != clientName(0) && (q.Blocked.Happened() || shares)
	})
}
