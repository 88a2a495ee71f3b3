package plan

import (
	"slices"

	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
)

// A server goes on with a write whose connection has broken, as when it waits for a row or for its disk. So a recheck, or the guard
// of a retry, can miss a write that then takes effect. That needs no rival, and no lock prevents it.

// outrunWrite lets a write of a run take effect only after its sender has asked for it and has acted on the answer.
func (w *tester) outrunWrite(recheck Recheck, alone *runner.Run, write *evidence.Request) {
	scene := *alone
	scene.Case.Horizon = max(alone.Case.Horizon, write.Sent.At+recheck.takes+w.Tail)
	underWay := write.Sent.At + runner.Hop/2
	dropped := w.Observe(scene.Case.At(underWay, reset(write)), w.EventLimit())
	applied := w.Observe(scene.Case.At(write.Executed.At+runner.Hop/2, reset(write)), w.EventLimit())
	if !dropped.IsWhole() || !applied.IsWhole() {
		w.report.AddGap(recheck.unraced())
		return
	}
	reaction := reactionToBreak(dropped)
	isAlike := func(a, b *evidence.Request) bool {
		return a.Signature() == b.Signature() && actsOnData(dropped, a) == actsOnData(applied, b)
	}
	if len(reaction) == 0 || slices.EqualFunc(reaction, reactionToBreak(applied), isAlike) { // It cannot tell the two apart.
		return
	}
	takes := reaction[len(reaction)-1].Sent.At + runner.Hop + runner.Hop/2 - write.Sent.At
	if takes > runner.SlowReply { // The program may know that none of its writes takes so long.
		w.report.AddGap(pendingGap(reaction[0]))
		return
	}
	cases := []runner.Case{before(&scene, write).with(fault.Delay(write.Client, write.Server, takes-runner.Hop))}
	if len(write.Seams) > 0 { // Its own guard has then let it pass, too.
		stalled := scene.Case
		stalled.HoldBacks = []runner.HoldBack{{Client: runner.ClientIndex(write.Client),
			HoldBack: process.HoldBack{Request: write.Number, For: takes, Seam: slices.Max(write.Seams)}}}
		cases = append(cases, stalled)
	}
	for _, c := range cases {
		r := w.Try(c.At(underWay, fault.ResetClientEnd(write.Client, write.Server)))
		if !r.Buggy && (!r.IsWhole() || !slices.Equal(workAroundBreak(r), workAroundBreak(applied))) {
			w.report.AddGap(pendingGap(reaction[0]))
		}
	}
}

// actsOnData reports whether a request changes data, or commits a change.
func actsOnData(r *runner.Run, q *evidence.Request) bool { return q.WritesData() || commits(r, q) }

// concernsData includes a read that locks its rows, and a write that its condition refuses.
func concernsData(r *runner.Run, q *evidence.Request) bool {
	isOfData := func(e evidence.Effect) bool { return e.Data || !r.LockKeys.Match(e.Key) }
	return !q.Failed && (len(q.Scans) > 0 || slices.ContainsFunc(q.Effects, isOfData))
}

// reactionToBreak returns the requests for data that follow one without a reply, up to the first that changes any.
func reactionToBreak(r *runner.Run) (reaction []*evidence.Request) {
	requests, broken := brokenOperation(r)
	for _, q := range requests {
		if !broken.Abandoned.Before(q.Sent) || !concernsData(r, q) {
			continue
		}
		if reaction = append(reaction, q); actsOnData(r, q) {
			break
		}
	}
	return reaction
}

// brokenOperation returns the requests of the first operation in which one gets no reply, and that one. Both are nil without any.
func brokenOperation(r *runner.Run) (requests []*evidence.Request, broken *evidence.Request) {
	for _, o := range (caller{}).operations(r.Trace()) {
		if broken := firstBroken(o.Requests); broken != nil {
			return o.Requests, broken
		}
	}
	return nil, nil
}

// workAroundBreak returns the place of each change that this operation has made to data, in sorted order.
func workAroundBreak(r *runner.Run) (places []string) {
	requests, _ := brokenOperation(r)
	for _, q := range requests {
		for _, c := range r.Trace().RecordsOf(q) {
			if q.WritesData() && (c.Old == nil || c.New == nil || *c.Old != *c.New) {
				places = append(places, evidence.Family(r.Spec.PlaceOf(q, c.Key)))
			}
		}
	}
	slices.Sort(places)
	return places
}

func pendingGap(recheck *evidence.Request) runner.Gap {
	return runner.Gap{What: "the harm of a write that outlives its connection", Output: recheck.Quote(),
		Reason: "it can take effect after this request has missed it, and the program then acts as if it had failed; " +
			"let a unique key or a condition refuse the repeat, or let --invariant or --check say what has to hold",
		Faults: unanswered, Assumption: "a read shows whether a lost write was applied"}
}
