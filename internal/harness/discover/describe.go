package discover

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// This file reports what the discovery has found, and what the program has not let it see.

// Why a pattern of the user's is likely to be mistyped.
const (
	noDeclaredEffect = "running alone, the program sent no HTTP write, inserted no row and pushed no item that matches; " +
		"for an update or an increment, use --invariant or --check"
	noDeclaredData = "the program wrote nothing that matches --data "
)

// describeLock reports what is tested, and what the program does not let us see.
func (d *discovery) describeLock() {
	d.report.Lock = findings.Lock{Inferred: d.Program.Unmarked, Data: d.report.Lock.Data}
	released := false
	for _, h := range d.Solo.Holds {
		// Where a release is optional, no rule objects to a marker without one.
		isLeft := h.Granted && h.Traits().OptionalRelease && !h.Claims[len(h.Claims)-1].Surrendered()
		released, d.report.Lock.TTL = released || h.To.Happened() && !isLeft, max(d.report.Lock.TTL, h.TTL)
		if h.CanFillUp() {
			d.report.Lock.Permits = max(d.report.Lock.Permits, h.Permits)
		}
		for _, c := range h.Claims {
			d.report.Lock.Keys = addExample(d.report.Lock.Keys, c.Key)
			if first := d.Solo.Holds[0]; first.To.Happened() && h.From.Before(first.To) && h.Lock != first.Lock { // They are held together.
				d.report.Lock.Keys = AddOnce(d.report.Lock.Keys, c.Key)
			}
			d.report.Recovery = max(d.report.Recovery, c.TTL+c.Lingers+c.Embargo) // Renewals may have raised it.
		}
	}
	if len(d.Baseline.LockKeys) == 0 {
		d.report.AddGap(runner.Gap{What: "the lock's key", Blocking: true, Output: d.Solo.Processes[0].Output,
			Reason: "the program logs that it acquired a lock, but no simulated server granted it a matching key"})
	}
	if len(d.Solo.Exchanges) > 0 && d.Collection == nil {
		d.report.AddGap(runner.Gap{What: "other requests that conflict with these",
			Reason: "an operation that skips the lock, or locks another key for the same data, shows only if --race names it"})
	}
	if d.Program.Unmarked {
		d.report.AddGap(runner.Gap{What: "what the program believes", Reason: "it logs no markers. They would add release-not-sent " +
			"and the other rules for work that writes no data"})
	}
	unknownTTL := func(h *evidence.Hold) bool {
		return h.Granted && h.Traits().Expiry == evidence.StoredTimestamp && h.TTL == 0
	}
	if d.Solo.FirstHold(unknownTTL) != nil {
		d.report.AddGap(runner.Gap{What: "the promise",
			Reason: "it is not checked, because the acquire does not show the lease's TTL; state it with ttl=10s on a marker"})
	}
	if d.SessionLock {
		d.report.AddGap(runner.Gap{What: "pauses over " + rules.Duration(runner.LongOutage) + ", and partitions that outlast TCP keepalive",
			Reason: "a server or a proxy may then end the session, which acts like a connection reset that the holder does not notice"})
	}
	// Work that the program ends well within one TTL is over before the lease can be.
	first := d.Solo.Holds[0]
	isBrief := first.To.Happened() && first.To.At-first.From.At < first.TTL/2
	if d.Program.Unmarked && first.Traits().LibraryRenews && len(d.report.Lock.Data) == 0 && !isBrief {
		d.report.AddGap(runner.Gap{What: "whether the holder stops in time", Blocking: true,
			Reason: `its work is not visible; log "lock: acquired NAME" and "lock: release NAME" around it, or name its own lines with --marker`})
	}
	if d.Solo.WorkUnseen {
		d.report.AddGap(runner.Gap{What: "the end of the work", Blocking: true, Reason: fmt.Sprintf("after %d events the lease has expired, "+
			`and the program runs on without a release; shorten the work, or log "lock: release NAME" where it ends`, runner.MaxEvents)})
	} else if !released {
		d.report.AddGap(unreleasedGap(d.Solo))
	}
	if partial, ok := d.Program.Runtime.(guest.Partial); ok && len(partial.Stubbed()) > 0 {
		d.report.AddGap(runner.Gap{What: "the TCP timeouts and connection checks of " + strings.Join(partial.Stubbed(), ", "),
			Reason: "the files for Linux do not build for wasip1, so those for other systems ran"})
	}
	d.describeExit()
}

// describeData reports what the checks on data leave out.
func (d *discovery) describeData(solo *runner.Run) {
	d.listIgnored(solo)
	d.describeRejection(solo)
	d.describeUnseen(solo)
	longest := cmp.Or(d.InSeries, solo) // A second copy may take another path.
	d.describeCompounds(longest, longest.Requests)
	if !d.raced {
		d.describeOutcome()
	}
	for _, call := range d.opaqueCalls(solo) {
		d.report.AddGap(opaqueGap(call, "so they count only as effects"))
		d.report.GuardFailed = true // Whatever else is guarded, nothing shows that they are.
	}
	d.report.Lock.Once = d.Once
	d.describeOnce(func(pattern string) bool { return solo.HasEffect(solo.Log, pattern) })
	d.describeLookalikes(solo)
}

// describeLookalikes names the effects among which --once cannot tell a repeat from other work.
func (d *discovery) describeLookalikes(solo *runner.Run) {
	q, uncounted := d.Baseline.Lookalike(solo.Log)
	gap := runner.Gap{What: "a repeat among effects that differ only in times, IDs or random values",
		Reason: "one copy alone has several, so --once finds only more of them; give each the name of its job",
		Faults: []string{experiment.Contention.Test.ID}, Assumption: "one copy alone repeats no effect"}
	if uncounted {
		gap.Reason = "the program keeps having them, so --once finds only those with the very same content; give each the name of its job"
		gap.Faults, gap.Assumption = slices.Concat(evidence.Races, evidence.Interruptions), "a repeated effect has the same content"
	}
	addGapAt(d.report, q, gap)
}

// describeOnce names the patterns of --once that match nothing. If another does, they may be meant for a rare path.
func (d *discovery) describeOnce(matches func(pattern string) bool) {
	if unmatched := slices.DeleteFunc(slices.Clone(d.Once), matches); len(unmatched) > 0 {
		d.report.AddGap(runner.Gap{What: "--once " + strings.Join(unmatched, ", "), Reason: noDeclaredEffect,
			Blocking: len(unmatched) == len(d.Once)})
	}
}

// describeOutcome reports the protected data that cannot be compared between runs.
func (d *discovery) describeOutcome() {
	spec := &d.Baseline.Spec
	if names, others := spec.Uncompared(); len(names) > 0 && spec.Finite() {
		gap := uncomparedGap(names)
		gap.Blocking = !others && d.mayLoseUpdate(names)
		d.report.AddGap(gap)
	}
	if places := spec.Caches(); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "the content of " + someOf(places),
			Reason: "such a key expires and shows nothing of who wrote it, so it is taken for a cache; if it is data, name it with --data",
			Faults: evidence.Races, Assumption: "no data is taken for a cache"})
	}
	if places := spec.Uncovered(); len(places) > 0 {
		d.report.AddGap(uncoveredGap(someOf(places)))
	}
	if places := spec.Unsteady(); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "races on " + strings.Join(places, ", "),
			Reason: "a repeat of a serial run changes other rows there, so a difference is at most a warning",
			Faults: evidence.Races, Assumption: "rows that differ from run to run have no race"})
	}
}

// unreleasedGap is for a solo run without a release. Only a marker can tell a release that misses from a last look at the lock.
func unreleasedGap(solo *runner.Run) runner.Gap {
	gap := runner.Gap{What: "a release (none frees the lock)", Reason: "running alone, the program keeps its lock or leaves it to expire"}
	for _, q := range slices.Backward(solo.Requests) {
		if q.Has(evidence.Write, evidence.Grant, evidence.Renew) {
			break
		}
		if solo.Holds[0].Concerns(q) {
			gap.Reason += ". Its last request for the lock changes nothing; if that is the release, check its token"
			gap.Output, gap.Faults, gap.Assumption = q.Quote(), []string{"contention"}, "the lock is kept on purpose"
			break
		}
	}
	return gap
}

// someOf lists the first few of some keys, since a cache may have dozens.
func someOf(keys []string) string {
	const shown = 5
	if len(keys) <= shown {
		return strings.Join(keys, ", ")
	}
	return fmt.Sprintf("%s and %d more keys", strings.Join(keys[:shown-1], ", "), len(keys)-shown+1)
}

func uncomparedGap(names []string) runner.Gap {
	return runner.Gap{What: "the value of " + strings.Join(names, ", "),
		Reason: "all of it differs whenever a serial run is repeated, so only a lost update without a fault shows; " +
			"say what is right with --check"}
}

// mayLoseUpdate reports whether an operation reads one of some records, and no check of the user's looks at the result.
// If it uses them in just one request or one hold, no rival can come in between.
func (d *discovery) mayLoseUpdate(names []string) bool {
	spec := &d.Baseline.Spec
	readsApart := func(o *outcome.Operation) bool {
		reads, users := false, map[*evidence.Request]bool{}
		for _, q := range o.Requests {
			for _, e := range q.Effects {
				place := spec.PlaceOf(q, e.Key)
				if slices.ContainsFunc(names, func(name string) bool { return name == place || strings.HasPrefix(name, place+" ") }) {
					reads, users[q] = reads || e.Kind == evidence.Read && !e.Blind, true
				}
			}
		}
		holds := map[*evidence.Hold]bool{}
		for q := range users {
			holds[q.Hold] = true
		}
		isApart := len(holds) > 1 || holds[nil] && len(users) > 1
		// What it only reads, its caller may send back with the next request.
		return reads && (isApart || !slices.ContainsFunc(o.Requests, func(q *evidence.Request) bool { return users[q] && q.WritesData() }))
	}
	return len(d.Checks) == 0 && slices.ContainsFunc(slices.Concat(d.samples.Solo, d.samples.Serial), func(log *evidence.Log) bool {
		return slices.ContainsFunc(spec.Trace(log).Operations, readsApart)
	})
}

const idleWork = "work that begins after an idle time"

func (d *discovery) describeExit() {
	switch _, finishes := d.Solo.Finish(); {
	case !finishes:
		d.report.AddGap(runner.Gap{What: "what the program does after its first " + rules.Duration(d.Solo.End-d.Solo.Case.Starts[0]),
			Reason: "it does not end; it is observed alone for that long, and meets rivals and faults only near its start"})
	case !d.Solo.Processes[0].Ended.Happened() && !d.Solo.Spec.Serves && len(d.Program.Jobs) == 0:
		d.report.AddGap(runner.Gap{What: "whether a copy hangs",
			Reason: "it does not exit even when it is alone, so it counts as done after its last request; let it exit after its work"})
	}
	if d.Program.Idle > 0 {
		d.report.AddGap(runner.Gap{What: idleWork,
			Reason: "a copy is stopped once it has had nothing to do for " + rules.Duration(d.Program.Idle)})
	}
	if p := d.Solo.Processes[0]; p.Exit.Code != 0 {
		d.report.AddGap(runner.Gap{What: "the rest of the program", Reason: "it fails without any fault" + exitNote(p),
			Output: p.Output, Blocking: true, Faults: slices.Concat(evidence.Races, evidence.Interruptions, []string{"short-pause"})})
	}
}

func exitNote(p *evidence.Process) string {
	if p.Exit.Code == 0 {
		return ""
	}
	return fmt.Sprintf("; it exited with status %d", p.Exit.Code)
}

// addExample adds a key to a list, unless that has one of its family.
func addExample(keys []string, key string) []string {
	if slices.ContainsFunc(keys, func(other string) bool { return evidence.Family(other) == evidence.Family(key) }) {
		return keys
	}
	return append(keys, key)
}

// opaqueCalls returns the first request of a run to each API whose meaning is in the body, unless the user has exempted it.
func (d *discovery) opaqueCalls(solo *runner.Run) (calls []evidence.Effect) {
	runner.ForEachWrite(solo, func(_ *evidence.Request, write evidence.Effect) {
		known := func(e evidence.Effect) bool { return e.Key == write.Key }
		if write.API != "" && d.Program.Judges(write.Key) && !slices.ContainsFunc(calls, known) {
			calls = append(calls, write)
		}
	})
	return calls
}

func opaqueGap(call evidence.Effect, consequence string) runner.Gap {
	return runner.Gap{What: "what the calls to " + call.Key + " do (" + call.API + ")",
		Reason: "their meaning is in the body, and each gets an empty answer, " + consequence}
}

// describeCompounds reports a statement whose own steps could race with another's, and that no run splits. That rules out a pass if it takes
// the lock or writes what has to be protected. Without a lock, any of them may be the lock.
func (d *discovery) describeCompounds(r *runner.Run, requests []*evidence.Request) {
	matters := func(q *evidence.Request) bool {
		return len(r.Holds) == 0 || slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool {
			protected := r.Protects(q) || d.isDeclaredOnce(e) || d.Baseline.Spec.Protects(d.Baseline.Spec.PlaceOf(q, e.Key))
			return e.Kind == evidence.Grant && r.LockKeys.Match(e.Key) || e.Kind == evidence.Write && protected
		})
	}
	unlocked := slices.DeleteFunc(slices.Clone(requests), func(q *evidence.Request) bool {
		return !q.Compound || q.Hold != nil && !q.Hold.Shared ||
			len(q.Seams) > 0 && (d.Baseline.Spec.IsSwept(q) || d.Baseline.Spec.Trace(r.Log).OperationOf(q) != nil)
	})
	if i := slices.IndexFunc(unlocked, matters); len(unlocked) > 0 {
		d.report.AddGap(runner.Gap{What: findings.RacesInStatement, Output: []string{unlocked[max(0, i)].Text}, Blocking: i >= 0,
			Reason: "an upsert, a routine, a trigger or a write with a subquery runs as one step here, but two can interleave on a " +
				"real server; add a unique index that covers its whole search, or to test it, " +
				"send its statements one by one in a transaction"})
	}
}

// describeRejection reports a statement that a database rejects without any fault or rival. The program may expect that. But it may
// also turn the error into an ordinary response, and then only its error path is tested.
// A bad value rules out a pass: unlike a constraint or a busy lock, it is seldom how a program asks a question.
func (d *discovery) describeRejection(solo *runner.Run) {
	begins := d.workBegins(solo)
	isRejected := func(q *evidence.Request) bool {
		return q.Failed && q.Connected.Happened() && !q.Handshake && q.Sent.Seq > begins.Seq && !solo.Spec.InBackground(q)
	}
	reason := "the database rejects one of its values without any fault, so the test may see only an error path; " +
		"check the request, the schema and the set-up"
	i := slices.IndexFunc(solo.Requests, func(q *evidence.Request) bool { return q.BadValue && isRejected(q) })
	if i < 0 {
		i = slices.IndexFunc(solo.Requests, isRejected)
		reason = "the database rejects it without any fault; unless the program expects that, check the schema and the set-up"
	}
	if i >= 0 {
		q := solo.Requests[i]
		d.report.AddGap(runner.Gap{What: "the work behind a statement that fails", Output: []string{q.Text, q.Reply},
			Reason: reason, Blocking: q.BadValue})
	}
}
