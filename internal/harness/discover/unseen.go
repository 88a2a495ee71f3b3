package discover

import (
	"cmp"
	"slices"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// disruptions holds the faults that can fail a request or stop a client.
var disruptions = slices.Concat(evidence.Interruptions, evidence.Overlaps)

// failures holds those among them after which a client lives to see an error.
var failures = slices.Concat(evidence.Crashes, []string{"reset", "lost-reply", "server-error", "error-outage", "partition", "hang",
	"leader-loss", "split-brain", "late-request", "late-reply", "call-timeout"})

const noLockInData = "no data serves as a lock"

var timersWriteGap = runner.Gap{What: "races between a timer and the requests",
	Reason: "it writes their data without their lock, and is no part of an outcome; run its work as a --rival",
	Faults: evidence.Races, Assumption: "no timer fires during a request"}

var splitCheckGap = runner.Gap{What: "a rival's change between a read and a write that no one lock covers",
	Reason: "in a program that never ends, or between two critical sections, only a lost update is sure to show; " +
		"say what is right with --once, --invariant or --check",
	Faults: evidence.Races, Assumption: "an outdated read does no harm"}

// describeUnseen reports the uses of data whose harm no comparison of outcomes would show.
func (d *discovery) describeUnseen(solo *runner.Run) {
	trace := d.Baseline.Spec.Trace(solo.Log)
	d.Stepwise = trace.IsStepwise() || slices.ContainsFunc(slices.Concat(d.samples.Serial, d.otherSoloRuns()), func(log *evidence.Log) bool {
		return d.Baseline.Spec.Trace(log).IsStepwise()
	})
	d.CanTimeOut = trace.CanTimeOut()
	addGapAt(d.report, forfeitedJob(solo), runner.Gap{What: "a job that outlasts the heartbeats of its connection", Blocking: true,
		Reason: "after two silent timeouts RabbitMQ may close it and deliver the job again, so every run repeats work without a fault; " +
			"send heartbeats during the work, or raise the timeout"})
	if poll := frozenPoll(solo); poll != nil {
		addGapAt(d.report, poll, runner.Gap{What: "what a poller finds after its first rounds", Faults: evidence.Races,
			Blocking: poll.Hold != nil || slices.ContainsFunc(poll.Scans, d.Baseline.Spec.Protects),
			Reason: "it never ends its transaction, so each round has the same old snapshot or time, misses new work and may " +
				"repeat a rival's; commit or roll back after every round, also an empty one"})
	}
	addGapAt(d.report, d.Baseline.Spec.OtherBranch(solo.Log, d.otherSoloRuns()), runner.Gap{
		What:   "the faults in a branch that the first copy does not take",
		Reason: "chance, the time or the caller leads there; to test it in full, let every copy take it",
		Faults: disruptions, Assumption: "no fault hits another branch"})
	if places := slices.DeleteFunc(trace.Borrowed(), d.isListedAsData); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "the use of " + someOf(places) + " as a lock",
			Reason: "the program sets it for the time of its work; it is taken for data, so a dead or paused holder may go unnoticed; " +
				"if it is a lock or a semaphore, name it with --lock",
			Faults: slices.Concat(evidence.Races, disruptions), Assumption: noLockInData})
	}
	if len(d.Program.Fetches) > 0 && worksAfterLastAck(solo) {
		d.report.AddGap(runner.Gap{What: "the loss of a job that is acknowledged before its work",
			Reason: "the broker does not deliver it again, but here each copy gets its own; acknowledge it after the work",
			Faults: disruptions, Assumption: "a job may be lost"})
	}
	removal := d.removalOfJob(solo, trace)
	if removal == nil {
		addGapAt(d.report, d.keptJob(solo), runner.Gap{What: "whether the job of a worker that stops is ever finished",
			Reason: "Redis does not hand it out again, and each copy gets its own here; the program has to claim it, " +
				"and NOACK or XGROUP DELCONSUMER drops it",
			Faults: disruptions, Assumption: "a stopped worker's job is taken up again"})
	}
	addGapAt(d.report, removal, runner.Gap{What: "the loss of a job that is removed before its work",
		Reason: "only its worker has it then, and nothing checks that it gets done; move or mark it, and remove it after the work",
		Faults: disruptions, Assumption: "a job may be lost"})
	addGapAt(d.report, d.secondJob(solo), runner.Gap{What: "jobs that depend on each other",
		Reason: "each copy gets all of them here, in their order; a real one gets only some, and can overtake a rival's " +
			"earlier job, even under a lock",
		Faults:     slices.Concat(evidence.Races, evidence.Interruptions, []string{"short-pause"}),
		Assumption: "jobs may run in any order and in any copy"})
	addGapAt(d.report, writeAfterLastJob(solo), runner.Gap{What: "the harm of a write after the queue is found empty",
		Reason: "a rival may still be at work on the last job, or fail at it; if it says that all are done, count the finished ones",
		Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "an empty queue is not taken for finished work"})
	addGapAt(d.report, d.listingBeforeWrite(solo), runner.Gap{What: "larger results of a read",
		Reason: "a page, a batch or a size limit may be reached only with more data; seed as much as production has, with --setup",
		Faults: []string{"contention"}, Assumption: "more data changes nothing"})
	addGapAt(d.report, trace.EarlySuccess(), runner.Gap{What: "the loss of a write after its success is reported",
		Reason: "the response comes before the commit, so a fault can undo what a caller was told; commit first",
		Faults: disruptions, Assumption: "work after a response may be lost"})
	addGapAt(d.report, trace.SplitCheck(), splitCheckGap)
	addGapAt(d.report, trace.TimersWrite(), timersWriteGap)
	addGapAt(d.report, trace.TimersJob(),
		sharedJobsGap("a timer finds work that no request has left, and is no part of an outcome; to test it, send no request"))
	if i := slices.IndexFunc(solo.Requests, d.Baseline.Spec.IsRelayed); i >= 0 {
		addGapAt(d.report, solo.Requests[i], runner.Gap{What: "whether every job that a request leaves gets done",
			Reason: "timers and consumers may do less than in series, so one that skips a job can pass; --check can look for it",
			Faults: slices.Concat(evidence.Races, disruptions), Assumption: "a job may be lost"})
	}
	if places := trace.Unordered(); len(places) > 0 {
		d.report.AddGap(runner.Gap{What: "the order of the items in " + someOf(places),
			Reason: "a rival can add its own between two steps, and lists are compared without their order; --check can look at it",
			Faults: []string{"contention"}, Assumption: "the order of items does not matter"})
	}
}

// frozenPoll returns a [evidence.Request.Frozen] query that a solo run is still repeating at its end, after a wait and with the same
// reply, or nil.
func frozenPoll(solo *runner.Run) *evidence.Request {
	if solo.Processes[0].Ended.Happened() {
		return nil
	}
	previous := map[string]*evidence.Request{}
	for _, q := range solo.Requests {
		if !q.Frozen || len(q.Scans) == 0 {
			continue
		}
		before := previous[q.Signature()]
		if before != nil && before.Snapshot == q.Snapshot && before.Reply == q.Reply {
			if wait := q.Sent.At - before.Received.At; wait > 10*runner.Hop && q.Sent.At+2*wait > solo.End {
				return q
			}
		}
		previous[q.Signature()] = q
	}
	return nil
}

// listingBeforeWrite returns a read of several items in an operation that then writes data, or nil. A second copy may find what the
// first has added.
func (d *discovery) listingBeforeWrite(solo *runner.Run) *evidence.Request {
	r := cmp.Or(d.InSeries, solo)
	for _, o := range d.Baseline.Spec.Trace(r.Log).Operations {
		i := slices.IndexFunc(o.Requests, func(q *evidence.Request) bool { return (q.Lists || readsRange(q)) && !r.IsLockRequest(q) })
		if i >= 0 && slices.ContainsFunc(o.Requests[i:], (*evidence.Request).WritesData) {
			return o.Requests[i]
		}
	}
	return nil
}

// readsRange reports whether a request to a consensus group has read more keys than it names.
func readsRange(q *evidence.Request) bool {
	unnamed := map[string]bool{}
	for _, e := range q.Effects {
		if e.Kind == evidence.Read && !slices.Contains(q.Keys, e.Key) {
			unnamed[e.Key] = true
		}
	}
	return q.ToConsensusGroup() && len(unnamed) > 1
}

// otherSoloRuns returns those of the second copy, and of the first with other times and random numbers.
func (d *discovery) otherSoloRuns() []*evidence.Log {
	logs := slices.Clone(d.samples.Solo[min(1, len(d.samples.Solo)):])
	for _, pair := range d.samples.Varied {
		if slices.Contains(d.samples.Solo, pair.First) && !pair.LacksData {
			logs = append(logs, pair.Again)
		}
	}
	return logs
}

// DescribeExcused reports what a run has done that may be harmful, and that its comparison with the serial runs lets pass.
func (s *Profile) DescribeExcused(r *runner.Run, report *findings.Report) {
	if !r.IsWhole() || r.IsDistorted() || r.Comparison.Result == outcome.Different {
		return
	}
	const alone = "a correct program may do so too, so only --once, --invariant or --check can object"
	trace := r.Trace()
	addGapAt(report, forgottenJob(r), runner.Gap{What: "the jobs behind one that is never acknowledged",
		Reason: "its consumer goes idle with it, and gets no more once the prefetch is used up; settle a job on every path",
		Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a consumer may stop getting jobs", OfProgress: true})
	if r.Comparison.OtherPicks {
		report.AddGap(runner.Gap{What: "which record of a pool each copy gets", Faults: evidence.Races, Assumption: "any slot will do",
			Reason: "it depends on those that its rivals hold, so a difference counts only with a conflict; --check can look at it"})
	}
	if !r.Faultless() {
		addGapAt(report, trace.RepeatedWrite(), runner.Gap{What: "the harm of a write that is retried and applied twice",
			Reason: alone, Faults: slices.DeleteFunc(slices.Clone(failures), isRejection), Assumption: "a write may be applied twice"})
		addGapAt(report, trace.IgnoredRead(), runner.Gap{What: "the harm of writing after a read has failed",
			Reason: alone, Faults: failures, Assumption: "a failed read may be ignored"})
		addGapAt(report, trace.IgnoredWrite(), runner.Gap{What: "the harm of reporting success after a write has failed",
			Reason: "responses and exits are compared only in runs without a fault", Faults: failures, Assumption: "a failed write may be ignored"})
		addGapAt(report, trace.AbandonedJob(), runner.Gap{What: "the loss of a job that is settled after an error",
			Reason: "its work is not done, and it is not delivered again; requeue it, or keep it in a dead-letter queue",
			Faults: failures, Assumption: "a job may be lost"})
		addGapAt(report, trace.SkippedJob(r.Spec.Trace(s.Solo.Log)), runner.Gap{What: "the loss of a job that is taken for done",
			Reason: "after a fault it is settled although nobody has done its work; unless it waits in another queue, " +
				"mark it as done together with its effect, or afterwards",
			Faults: disruptions, Assumption: "a job may be lost"})
		addGapAt(report, r.InheritedWrite(), runner.Gap{What: "a restart shortly before the dead holder's lock ends",
			Reason: "the new process takes that lock for its own and does not renew it, so it may end during the work; " +
				"give each process its own token",
			Faults: []string{"kill", "client-restart"}, Assumption: "a restarted copy finishes before its old lock ends"})
		if r.Comparison.Result == outcome.Doubtful && r.Comparison.Doubt != outcome.Unprotected {
			addGapAt(report, trace.Compensation(), runner.Gap{What: "the harm of a rival that comes between an error and this write",
				Reason: "no serial order has that outcome, as in any saga, and an overwritten time stamp would not show; " +
					"--invariant or --check can say what has to hold",
				Faults: failures, Assumption: "a rival may see work that then fails"})
		}
		return
	}
	addGapAt(report, s.Baseline.StarvedWaiter(r.Log), runner.Gap{What: "the harm of a waiter that misses a free lock",
		Reason: "it asks on in vain after the release, although a new copy gets the lock; keep nothing from a refused attempt",
		Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: "a waiter may never get the lock", OfProgress: true})
	for _, check := range trace.StaleChecks(outcome.LikelyStale) {
		if check.Staleness == outcome.SurelyStale && r.Comparison.Result == outcome.Same {
			report.AddGap(OtherDataGap(check))
		} else if r.Comparison.Doubt == outcome.Sections {
			addGapAt(report, check.Request, splitCheckGap)
		}
	}
	if c := r.Comparison; c.Doubt == outcome.Sections && !c.Shared && !r.Spec.Serves && c.Conflict != nil { // A request gets a warning.
		addGapAt(report, c.Conflict.Act.Request, runner.Gap{What: "the harm of a rival between two critical sections of a job",
			Reason: "no serial order of the whole jobs leaves that data; keep the lock, or let --invariant or --check say what has to hold",
			Faults: evidence.Races, Assumption: "each critical section stands alone"})
	}
	addGapAt(report, trace.RestartedVersion(), runner.Gap{What: "a stale write to a record that is reset, or deleted and created again",
		Reason: "its version starts over, so an old one can match again after several rivals; let it count on, or check a random token",
		Faults: evidence.Races, Assumption: "no version is used twice"})
	addGapAt(report, trace.ComparedTime(), runner.Gap{What: "a time as the version that a client compares",
		Reason: "in seconds or milliseconds, two real writes can store the same one, so a stale update passes this check; use a counter",
		Faults: []string{"contention"}, Assumption: "no two updates of a record store the same time"})
	addGapAt(report, trace.CrossedWrite(), runner.Gap{What: "whether two random values or deadlines belong together",
		Reason: "a race leaves one operation's in one record and its rival's in another; write both in one transaction or script",
		Faults: evidence.Races, Assumption: "the last writer may win"})
	if !r.Comparison.Whole { // After more work than the serial samples have, a write may be refused in series too.
		addGapAt(report, trace.DroppedWrite(), runner.Gap{What: "the harm of a write that loses a race and is dropped",
			Reason: "its process ends as it does after a success; try again, or report the failure",
			Faults: []string{"contention"}, Assumption: "a refused write may be dropped"})
		addGapAt(report, r.Comparison.RefusedHolder, runner.Gap{What: "the harm of a holder that gives up without any fault",
			Reason: "it works in series, and here exits with 0 and no effect; draw a fencing token with the grant, or report the failure",
			Faults: []string{"contention"}, Assumption: "a refused write may be dropped"})
		addGapAt(report, trace.IdleSuccess(), runner.Gap{What: "the harm of a request that misses a rival's work and answers as usual",
			Reason: "it has had no effect, so it is taken for refused; --invariant or --check can say what it has to achieve",
			Faults: []string{"contention"}, Assumption: "a request that finds nothing to do may be ignored"})
	}
	addGapAt(report, trace.VainWrite(), runner.Gap{What: "the harm of a success status after a write that has lost a race",
		Reason: "its body is not that of a success, so it is taken for refused, although a refusal has another status in series",
		Faults: []string{"contention"}, Assumption: "callers do not rely on the status"})
	addGapAt(report, r.Comparison.Disowned, runner.Gap{What: "the harm of a refusal after a write that stays",
		Reason: "the data is that of a serial run in which the request succeeds, so its caller may do it again",
		Faults: []string{"contention"}, Assumption: "callers do not rely on the status"})
	addGapAt(report, r.Comparison.OtherEnding, runner.Gap{What: "the harm of a job that reports another result than in series",
		Reason: "a race leaves the same data, but another exit status or last output; hold one lock for the whole job",
		Faults: []string{"contention"}, Assumption: "a job's output does not matter"})
	addGapAt(report, trace.BusyHalfway(), runner.Gap{What: "the rest of a job that finds this lock busy",
		Reason: "it ends with a part of its work done; wait for the lock, or let --invariant or --check say what has to hold",
		Faults: []string{"contention"}, Assumption: evidence.HalfDone})
	addGapAt(report, r.Comparison.Fallback, runner.Gap{What: "the harm of a write that only a rival brings out",
		Reason: "no serial run reaches it or leaves that data, but it has no conflict; --invariant or --check can say what has to hold",
		Faults: []string{"contention"}, Assumption: "a fallback may leave other data"})
	addGapAt(report, trace.RepeatedFigure(), runner.Gap{What: "two responses with the same number",
		Reason: "it is read back after a rival's change, and figures in responses are not compared; " +
			"if it must be unique, let the write return it",
		Faults: []string{"contention"}, Assumption: "a response may include a rival's change"})
	addGapAt(report, trace.TornRead(), runner.Gap{What: "the response of a request that only reads",
		Reason: "it has seen a part of a rival's changes, and such a response is not compared; read under the lock or from one snapshot",
		Faults: evidence.Races, Assumption: "a reader may see half-done work"})
	addGapAt(report, trace.RememberedWrite(), runner.Gap{What: "a holder's write from its memory, after a late message",
		Reason: "it may not ask the server under this hold, and a real message about a rival's write can come after the lock; " +
			"read the data again, without a cache",
		Faults: evidence.Races, Assumption: "no cached value relies on a message"})
	addGapAt(report, trace.UnusedID(), runner.Gap{What: "the harm of a number that is drawn and not used",
		Reason: "the counter is taken for a source of IDs; if it must have no gaps, name it with --data",
		Faults: evidence.Races, Assumption: "a sequence may have gaps"})
	addGapAt(report, trace.SlotWrite(), runner.Gap{What: "data that depends on the slot or token",
		Reason: "serial runs all get the first, so a difference counts only with a conflict; --check can look at it",
		Faults: evidence.Races, Assumption: "any slot will do"})
	addGapAt(report, trace.LeftJob(s.Program.Jobs), runner.Gap{What: "whether the holder finds a job that is left to it",
		Reason: "it may just have seen an empty queue, so it has to look again after its release; --check can look for the job",
		Faults: evidence.Races, Assumption: "a job may be lost"})
	addGapAt(report, trace.DroppedJob(s.Program.Jobs), runner.Gap{What: "the loss of a job whose lock is busy",
		Reason: "its worker does not requeue it, which is right only for a duplicate, or if a dead-letter queue returns it",
		Faults: evidence.Races, Assumption: "a job may be lost"})
}

// DescribeMasked reports a race on volatile values in which the judge has found no harm. If nothing else is compared, that proves
// too little.
func (s *Profile) DescribeMasked(r *runner.Run, report *findings.Report) {
	if !r.IsWhole() || r.Harms.Damaged() || r.Case.SeeksBugs && r.OverlapsByDesign() {
		return
	}
	update, faults := r.Trace().MaskedUpdate(), evidence.Races
	if !r.Faultless() && update == nil {
		return
	}
	if !r.Faultless() && update.Hold == nil {
		faults = slices.Concat(faults, failures)
	}
	addGapAt(report, update, runner.Gap{What: "a lost update of a time or a random value",
		Reason: "a write has replaced a rival's unseen, but what differs in every run is not compared; --check can look at it",
		Faults: faults, Assumption: "the last writer may win"})
	names, others := r.Spec.Uncompared()
	comparesNothing := len(names) > 0 && !others && r.Spec.Finite() && len(s.Checks) == 0
	if comparesNothing && (update != nil || len(r.Trace().StaleChecks(outcome.LikelyStale)) > 0) {
		gap := uncomparedGap(names)
		gap.Blocking, gap.Faults = !r.OverlapsByDesign(), faults
		report.AddGap(gap)
	}
}

// OtherData is what an [OtherDataGap] names.
const OtherData = "an outdated read with other data"

// OtherDataGap says that a stale check has done no harm with the data that was tried.
func OtherDataGap(check outcome.StaleCheck) runner.Gap {
	return runner.Gap{What: OtherData, Output: check.Request.Quote(),
		Reason: "a rival changes what was read, and the program writes all the same; " +
			"if that read checks a limit, start one step before the limit with --setup",
		Faults: []string{"contention"}, Assumption: "an outdated read does no harm"}
}

// EqualCallersGap says that a check was raced only by callers who agree in something, which may be all that keeps them apart.
func EqualCallersGap(what string, check *evidence.Request) runner.Gap {
	return runner.Gap{What: "callers that differ in " + what, Output: check.Quote(),
		Reason: "equal callers may share a lock, or be refused as duplicates, where others race for this read; " +
			"seed a second record, and put " + httpfile.Caller + " there",
		Faults: evidence.Races, Assumption: "different callers exclude each other too"}
}

// OwnRecordGap says that each caller has read and changed a record of its own. It is blocking if they have shared nothing else.
func OwnRecordGap(use outcome.OwnUse, blocking bool) runner.Gap {
	return runner.Gap{What: "two callers on one record of " + use.Place, Output: use.Read.Quote(), Blocking: blocking,
		Reason: "each has used its own, so at most a double submit was raced; " +
			"create it once, with --setup or in the file of --race, and let all name that one",
		Faults: evidence.Races, Assumption: "callers keep to their own records"}
}

// isRejection reports whether a fault fails a request before it takes effect.
func isRejection(fault string) bool { return fault == "server-error" || fault == "error-outage" }

// addGapAt adds a gap with the request that shows it, unless that is nil.
func addGapAt(report *findings.Report, q *evidence.Request, gap runner.Gap) {
	if q != nil {
		gap.Output = q.Quote()
		report.AddGap(gap)
	}
}
