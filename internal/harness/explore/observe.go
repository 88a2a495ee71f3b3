package explore

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// This file makes and reads the runs in which one client is alone.

const (
	// firstLook is enough for most programs to end or to repeat themselves.
	firstLook = 10 * time.Minute
	// observationHorizon lets a daily job start and finish.
	observationHorizon = 50 * time.Hour
)

// observe runs one client alone: to its end, or else for long enough to see it
// use its lock.
func (w *worker) observe(client int, start time.Duration) *run {
	return w.observeCase(Case{Starts: append(slices.Repeat([]time.Duration{absent}, client), start)}, client)
}

// observeCase is observe for a case in which only one client takes part.
func (w *worker) observeCase(c Case, client int) *run {
	start := c.Starts[client] + w.headway
	for _, late := range c.Lateness {
		start += late.For
	}
	c.Horizon = start + firstLook
	for bound := maxEvents / 100; ; bound *= 10 {
		r := w.simulate(&w.Target, c, bound)
		if r.End == start+firstLook && len(r.Holds) <= 2 && !r.Exited(clientName(client)).Happened() && !r.awaitsNextJob() {
			c.Horizon = start + observationHorizon
			r = w.simulate(&w.Target, c, bound)
		}
		seenEnough := len(r.Holds) > 2 || len(r.Requests) > 100 && r.End-start > 2*time.Minute ||
			len(r.Holds) > 0 && r.End > r.Holds[0].From.At+max(2*time.Minute, 3*min(r.Holds[0].TTL, time.Minute))
		r.workUnseen = r.unfinished && r.mayOutliveLease()
		if !r.unfinished || seenEnough && !r.workUnseen || bound == maxEvents {
			r.unfinished, r.source.Horizon = false, r.End+hop
			return r
		}
		c.Horizon = min(c.Horizon, r.sufficientHorizon())
	}
}

// mayOutliveLease reports whether a run ends with its client still running, after the only lock
// that it took has expired unreleased. A later release would show that it was still at work, unless a write has.
func (r *run) mayOutliveLease() bool {
	if len(r.Holds) != 1 {
		return false
	}
	h := r.Holds[0]
	expired := slices.ContainsFunc(h.Claims, func(c *evidence.Claim) bool { return c.Expires < r.End })
	writesLate := func(q *evidence.Request) bool { return q.Hold == h && q.WritesData() && !h.LiveAt(q.Sent) }
	showsItsWork := slices.ContainsFunc(r.Requests, writesLate)
	return expired && !showsItsWork && !h.To.Happened() && !r.Exited(h.Client).Happened()
}

// repeats reports whether a solo run of c1 gives the same requests again. If not, it adds the reason to the report.
func (w *worker) repeats(solo *run, report *Report) bool {
	w.Program.Afresh = w.sharesBoots() // Otherwise the runtime sees to that.
	again := w.observe(0, solo.source.Starts[0])
	w.Program.Afresh = false
	if again.err != nil && solo.err == nil {
		report.addGap(failureGap(again))
	}
	if again.fingerprint() != solo.fingerprint() {
		report.addGap(nondeterminism(solo, again))
		return false
	}
	return true
}

// nondeterminism returns the gap for two runs that should have been the same, with the first request in which they differ.
func nondeterminism(first, second *run) Gap {
	same := 0
	for same < min(len(first.Requests), len(second.Requests)) {
		a, b := first.Requests[same], second.Requests[same]
		if a.Sent.At != b.Sent.At || a.Signature() != b.Signature() {
			break
		}
		same++
	}
	describe := func(r *run) string {
		if same == len(r.Requests) {
			return fmt.Sprintf("no further request until %.6f", r.End.Seconds())
		}
		q := r.Requests[same]
		text := fmt.Sprintf("%.6f %.200s", q.Sent.At.Seconds(), q.Text)
		if len(q.Caller.Stack) > 0 {
			text += " at " + q.Caller.Stack[0].String()
		}
		return text
	}
	return Gap{What: "the faults", Blocking: true,
		Reason: fmt.Sprintf("two runs of the program with the same inputs differ, first at request %d. ", same+1) +
			"If that code depends on something outside the simulation, such as a file that changes or the address of an object, " +
			"fix its value or turn it off for the test; otherwise try LOCKSIM_REUSE=off",
		Output: []string{"one run: " + describe(first), "another: " + describe(second)}}
}

// fingerprint is a hash of the times, kinds and call sites of a run's requests.
func (r *run) fingerprint() string {
	sum := sha256.New()
	for _, q := range r.Requests {
		fmt.Fprintln(sum, q.Sent.At, q.Signature())
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// holdOf returns the first hold of a lock, or else the first of all, or nil.
func (r *run) holdOf(lock string) *evidence.Hold {
	if h := r.firstHold(func(h *evidence.Hold) bool { return h.Lock == lock }); h != nil || len(r.Holds) == 0 {
		return h
	}
	return r.Holds[0]
}

// lead returns when a run sent its first request for a lock.
func (r *run) lead(lock string) time.Duration { return r.requestedAt(r.holdOf(lock)) }

// requestedAt returns when the first request for a hold was sent, or 0 for nil.
func (r *run) requestedAt(h *evidence.Hold) time.Duration {
	if h == nil {
		return 0
	}
	for _, q := range r.Requests {
		if !q.Sent.Before(h.Attempted) && h.Concerns(q) {
			return q.Sent.At
		}
	}
	return h.Attempted.At
}

// wokeFor returns the start of the unbroken chain of requests that leads up to a time.
func (r *run) wokeFor(at time.Duration) time.Duration {
	for _, q := range slices.Backward(r.Requests) {
		if q.Sent.At < at && q.Received.At >= at {
			at = q.Sent.At
		}
	}
	return at
}
