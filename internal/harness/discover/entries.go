package discover

import (
	"slices"
	"time"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// Each worker gets the set-up's jobs. An entry of a stream then has a new ID, while a redelivered one keeps its own. A worker that goes by
// the ID sees two jobs in the first case and one in the second, and either can show a race that the other hides. A test has only one:
// the redelivery if the user requires that the work happens once, and otherwise the two jobs.

var (
	redeliveryGap = runner.Gap{What: "a race for one entry of a stream",
		Reason: "each copy gets the set-up's entries under new IDs, and the worker goes by the ID; " +
			"with --once, or a check that fails if the work is done twice, they get the same",
		Faults: evidence.Races, Assumption: "no two workers get the same entry"}
	repeatedEntryGap = runner.Gap{What: "the harm of an entry of a stream that two workers get",
		Reason: "the second does the work again, as after a claim from a slow worker, or under a shared consumer name; " +
			"a failed XACK stops no transaction, so say with --once or --check what must not repeat",
		Faults: slices.Concat(evidence.Races, evidence.Interruptions), Assumption: redeliveryGap.Assumption}
	oneEntryGap = runner.Gap{What: "a race between two entries of a stream",
		Reason: "all copies get the set-up's only entry under the same ID, and the worker goes by the ID; add a second one",
		Faults: evidence.Races, Assumption: "different entries have no race"}
)

// learnEntries makes that choice, given a solo run.
func (d *discovery) learnEntries(solo *runner.Run) {
	takes := slices.DeleteFunc(slices.Clone(solo.Requests), func(q *evidence.Request) bool { return !q.TakesJob(d.Program.Jobs) })
	isOfOtherQueue := func(q *evidence.Request) bool { return !q.TakesEntries }
	if len(d.Program.Fetches) == 0 || len(takes) == 0 || slices.ContainsFunc(takes, isOfOtherQueue) {
		return
	}
	end := coversAllWrites(solo) + takes[len(takes)-1].Executed.At - takes[0].Executed.At
	c := runner.Case{Starts: []time.Duration{solo.Case.Starts[0], end + 10*runner.Hop}, Horizon: 2*end + time.Second, Checked: true}
	c = c.At(end, fault.Kill(runner.ClientName(0))) // An idle worker would take the next one's job.
	same := d.Target
	same.Program.Protocol = append(slices.Clip(same.Program.Protocol), evidence.SameEntries)
	twoJobs, oneJob := d.Simulate(&d.Target, c, runner.MaxEvents), d.Simulate(&same, c, runner.MaxEvents)
	if !oneJob.IsWhole() {
		gap := repeatedEntryGap
		gap.Reason = "the run in which they do has not finished"
		d.report.AddGap(gap)
	}
	if d.workIn(twoJobs) == d.workIn(oneJob) {
		if !slices.Equal(d.dataAfter(oneJob), d.dataAfter(solo)) {
			d.report.AddGap(repeatedEntryGap)
		}
		return
	}
	if len(d.Others) > 0 || len(d.Once) == 0 && !failsACheck(twoJobs) {
		d.report.AddGap(redeliveryGap)
		return
	}
	d.Program.Protocol = same.Program.Protocol
	if d.jobsOfSetup(solo) == 1 {
		d.report.AddGap(oneEntryGap)
	}
}

func (d *discovery) jobsOfSetup(solo *runner.Run) (jobs int) {
	for _, q := range solo.SetupRequests {
		for _, e := range q.Effects {
			if e.Kind == evidence.Write && d.Program.Jobs.Match(e.Key) {
				jobs++
			}
		}
	}
	return jobs
}

// work is how much a run writes.
type work struct{ writes, records int }

// workIn leaves out the queue, and the repeats of an idempotency key.
func (d *discovery) workIn(r *runner.Run) (w work) {
	records, sent := map[[2]string]bool{}, map[string]bool{}
	for _, q := range r.Requests {
		for _, e := range q.Effects {
			if e.Kind == evidence.Write && d.isBesideQueue(e.Key) && !sent[e.IdempotencyKey] {
				w.writes, sent[e.IdempotencyKey] = w.writes+1, e.IdempotencyKey != ""
			}
		}
		for _, c := range q.Changes {
			if d.isBesideQueue(c.Key) {
				records[[2]string{c.Key, c.Member}] = true
			}
		}
	}
	w.records = len(records)
	return w
}

// dataAfter returns the records that a run leaves beside the queue. A lock that it has released is none.
func (d *discovery) dataAfter(r *runner.Run) (records [][3]string) {
	for _, c := range d.Baseline.Spec.Trace(r.Log).Net() {
		if c.New != nil && d.isBesideQueue(c.Key) {
			records = append(records, [3]string{c.Key, c.Member, *c.New})
		}
	}
	return records
}

func (d *discovery) isBesideQueue(key string) bool {
	return !d.Program.Jobs.Match(key) && !d.Program.Queue.Match(key)
}

func failsACheck(r *runner.Run) bool {
	return len(r.BrokenInvariants) > 0 || slices.ContainsFunc(r.Checks, func(p *evidence.Process) bool { return p.Exit.Code != 0 })
}
