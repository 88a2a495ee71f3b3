package discover

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
	"locksim/internal/harness/runner"
)

// This file finds the handling of a job whose harm no outcome would show.

// forfeitedJob returns the request for a job that a solo run has lost while it was at work, or nil. A copy that is stopped for being
// idle misses its heartbeats too, but does nothing afterwards.
func forfeitedJob(solo *runner.Run) *evidence.Request {
	for _, q := range solo.Requests {
		last, end := solo.Requests[len(solo.Requests)-1].Sent, solo.Processes[0].Ended
		if q.Forfeited.Before(last) || end.Happened() && q.Forfeited.Before(end) {
			return q
		}
	}
	return nil
}

// removalOfJob returns the request with which a solo run takes a record off its server for good before it works, or nil.
func (d *discovery) removalOfJob(solo *runner.Run, trace *outcome.Trace) *evidence.Request {
	takes := func(q *evidence.Request) bool {
		return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Takes })
	}
	onlyRemoves := func(q *evidence.Request) bool {
		records := trace.RecordsOf(q)
		return len(records) > 0 && !slices.ContainsFunc(records, func(c evidence.Change) bool { return c.New != nil })
	}
	if slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool { return takes(q) && !onlyRemoves(q) }) {
		return nil // The queue keeps its jobs, and may pop a signal that there are some.
	}
	for _, o := range trace.Operations {
		isOther := func(q *evidence.Request) bool { return !q.WritesData() && !q.TakesJob(d.Program.Jobs) }
		writes := slices.DeleteFunc(slices.Clone(o.Requests), isOther)
		for i, q := range writes {
			if !onlyRemoves(q) || !takes(q) && (i > 0 || !seesRemoved(o, q, trace.RecordsOf(q)[0])) {
				continue
			}
			gone := cmp.Or(q.CommittedBy, q).Received
			if gone.Before(writes[len(writes)-1].Sent) || i == len(writes)-1 && cmp.Or(o.Ended().At, solo.End) > gone.At+judge.Jitter {
				return q
			}
		}
	}
	return nil
}

// returnsRemoved matches the shape of a removal whose reply holds the record.
var returnsRemoved = regexp.MustCompile(`(?i)\b(returning|findAndModify|getdel)\b`)

// seesRemoved reports whether an operation gets the record that it removes, with that request or an earlier one. A key of
// Redis that is read and then deleted is mostly a cache, so only a row or the key of a consensus group counts there.
func seesRemoved(o *outcome.Operation, removal *evidence.Request, removed evidence.Change) bool {
	reads := func(q *evidence.Request) bool {
		return q.Sent.Before(removal.Sent) && runner.HasEffectOn(q, removed.Key, evidence.Read)
	}
	isRecord := removed.Kind == evidence.Row || removal.ToConsensusGroup()
	return returnsRemoved.MatchString(removal.Shape) || isRecord && slices.ContainsFunc(o.Requests, reads)
}

// worksAfterLastAck reports whether a run takes a message from a broker, and writes data with no acknowledgement to follow.
func worksAfterLastAck(solo *runner.Run) bool {
	takes := func(e evidence.Effect) bool { return e.Takes && strings.HasPrefix(e.Key, evidence.MessageScheme) }
	taken, works := false, false
	for _, q := range solo.Requests {
		switch {
		case slices.ContainsFunc(q.Effects, takes):
			taken = true
		case q.Acknowledges:
			works = false
		case taken && q.WritesData() && !solo.IsLockRequest(q):
			works = true
		}
	}
	return works
}

// keptJob returns the first request that takes one of the set-up's jobs from a server that is no broker, or nil.
func (d *discovery) keptJob(solo *runner.Run) *evidence.Request {
	takes := func(e evidence.Effect) bool {
		return e.Takes && d.Program.Jobs.Match(e.Key) && !strings.HasPrefix(e.Key, evidence.MessageScheme)
	}
	if i := slices.IndexFunc(solo.Requests, having(takes)); i >= 0 && len(d.Program.Fetches) > 0 {
		return solo.Requests[i]
	}
	return nil
}

// secondJob returns the request with which a solo run gets a second job from one queue, or nil.
func (d *discovery) secondJob(solo *runner.Run) *evidence.Request {
	taken := map[string]int{}
	for _, q := range solo.Requests {
		for _, e := range q.Effects {
			if e.Takes && d.Program.Jobs.Match(e.Key) {
				taken[e.Key] += max(1, e.Count)
			}
			if taken[e.Key] > 1 {
				return q
			}
		}
	}
	return nil
}

// writeAfterLastJob returns a write that a solo run makes only once it has emptied a queue, or nil. One that a worker makes in every
// round, such as a heartbeat, says nothing about the jobs.
func writeAfterLastJob(solo *runner.Run) *evidence.Request {
	takes, usual, isEmpty := map[string]bool{}, map[string]bool{}, false
	for _, q := range solo.Requests {
		switch {
		case slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Takes }) && !solo.IsLockRequest(q):
			takes[q.Signature()], isEmpty = true, false
		case takes[q.Signature()]:
			isEmpty = !q.Failed
		case !isEmpty:
			usual[q.Signature()] = true
		case q.WritesData() && !usual[q.Signature()]:
			return q
		}
	}
	return nil
}

// forgottenJob returns the request for a job that a living copy has done with and has not settled, or nil. A copy whose last request has
// no answer, or is for a lock that it does not get, may be waiting.
func forgottenJob(r *runner.Run) *evidence.Request {
	for _, p := range r.Processes {
		own := slices.DeleteFunc(slices.Clone(r.Requests), func(q *evidence.Request) bool { return q.Client != p.Name || q.Handshake })
		i := slices.IndexFunc(own, func(q *evidence.Request) bool { // A copy that is stopped for being idle misses its heartbeats.
			return q.Received.Happened() && (q.Unsettled || q.Forfeited.Happened() && own[len(own)-1].Sent.Before(q.Forfeited))
		})
		isHit := func(fault history.Event) bool { return fault.Who == p.Name || fault.Peer == p.Name }
		if i < 0 || p.Ended.Happened() || slices.ContainsFunc(r.Faults, isHit) {
			continue
		}
		last := own[len(own)-1]
		isWaiting := !last.Received.Happened() || last.Failed || last.Phase == evidence.Acquiring
		isAtWork := last.Hold != nil && !last.Hold.To.Happened()
		if !isWaiting && !isAtWork && (r.Quiet || last.Received.At+judge.Jitter < r.End) {
			return own[i]
		}
	}
	return nil
}
