package discover

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
)

// sufficientHorizon returns how long a solo run has to last, judging by its
// beginning. A run on a consensus group never ends by itself, because of the heartbeats.
func sufficientHorizon(r *runner.Run) time.Duration {
	if !slices.ContainsFunc(r.Requests, (*evidence.Request).ToConsensusGroup) {
		return history.Forever
	}
	if exit := r.Processes[0].Ended; exit.Happened() {
		return exit.At + time.Second
	}
	for _, q := range r.Requests {
		if q.Hold != nil && q.WritesData() {
			return q.Sent.At + 3*time.Minute
		}
	}
	return history.Forever
}

// This file makes and reads the runs in which one client is alone.

const (
	// firstLook is enough for most programs to end or to repeat themselves.
	firstLook = 10 * time.Minute
	// serviceLook is how much longer than its idle time a service is watched, if only its timers keep it awake.
	serviceLook = 70 * time.Second
	// ObservationHorizon lets a daily job start and finish.
	ObservationHorizon = 50 * time.Hour
)

// observe runs one client alone: to its end, or else for long enough to see it
// use its lock.
func (d *discovery) observe(client int, start time.Duration) *runner.Run {
	return d.observeCase(runner.Case{Starts: append(slices.Repeat([]time.Duration{runner.Absent}, client), start)}, client)
}

// observeCase is observe for a case in which only one client takes part.
func (d *discovery) observeCase(c runner.Case, client int) *runner.Run {
	start := c.Starts[client] + d.TriggerDelay
	for _, late := range c.Lateness {
		start += late.For
	}
	c.Horizon = start + firstLook
	briefly := len(d.Program.Requests) > 0 && !d.watchesTimers && d.Program.Idle+serviceLook < firstLook
	if briefly {
		c.Horizon = start + d.Program.Idle + serviceLook
	}
	for bound := runner.MaxEvents / 100; ; bound *= 10 {
		r := d.Simulate(&d.Target, c, bound)
		if briefly && r.End == c.Horizon && !d.onlyTimersGoOn(r) {
			briefly, c.Horizon = false, start+firstLook
			r = d.Simulate(&d.Target, c, bound)
		}
		goesOn := r.End == start+firstLook && !r.Exited(runner.ClientName(client)).Happened()
		if goesOn && len(r.Holds) <= 2 && !awaitsNextJob(r) && !d.skipsLongLook {
			c.Horizon = start + ObservationHorizon
			r = d.Simulate(&d.Target, c, bound)
		}
		seenEnough := len(r.Holds) > 2 || len(r.Requests) > 100 && r.End-start > 2*time.Minute ||
			len(r.Holds) > 0 && r.End > r.Holds[0].From.At+max(2*time.Minute, 3*min(r.Holds[0].TTL, time.Minute))
		r.WorkUnseen = r.Unfinished && mayOutliveLease(r)
		if !r.Unfinished || seenEnough && !r.WorkUnseen || bound == runner.MaxEvents {
			r.Unfinished, r.Case.Horizon = false, r.End+runner.Hop
			return r
		}
		c.Horizon = min(c.Horizon, sufficientHorizon(r))
	}
}

// mayOutliveLease reports whether a run ends with its client still running, after the only lock
// that it took has expired unreleased. A later release would show that it was still at work, unless a write has.
func mayOutliveLease(r *runner.Run) bool {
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
func (d *discovery) repeats(solo *runner.Run, report *findings.Report) bool {
	if d.repeatable {
		return true
	}
	d.Program.Afresh = d.SharesBoots() // Otherwise the runtime sees to that.
	again := d.observe(0, solo.Case.Starts[0])
	d.Program.Afresh = false
	if again.Err != nil && solo.Err == nil {
		report.AddGap(findings.FailureGap(again))
	}
	if fingerprint(again) != fingerprint(solo) {
		report.AddGap(nondeterminism(solo, again))
		return false
	}
	return true
}

// nondeterminism returns the gap for two runs that should have been the same, with the first request in which they differ.
func nondeterminism(first, second *runner.Run) runner.Gap {
	same := 0
	for same < min(len(first.Requests), len(second.Requests)) {
		a, b := first.Requests[same], second.Requests[same]
		if a.Sent.At != b.Sent.At || a.Signature() != b.Signature() {
			break
		}
		same++
	}
	describe := func(r *runner.Run) string {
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
	return runner.Gap{What: "the faults", Blocking: true,
		Reason: fmt.Sprintf("two runs of the program with the same inputs differ, first at request %d. ", same+1) +
			"If that code depends on something outside the simulation, such as a file that changes or the address of an object, " +
			"fix its value or turn it off for the test; otherwise try LOCKSIM_REUSE=off",
		Output: []string{"one run: " + describe(first), "another: " + describe(second)}}
}

// fingerprint is a hash of the times, kinds and call sites of a run's requests.
func fingerprint(r *runner.Run) string {
	sum := sha256.New()
	for _, q := range r.Requests {
		words := []any{q.Sent.At, q.Shape}
		for _, site := range q.Caller.Stack { // The files may be elsewhere on the machine of another shard.
			words = append(words, site.Line)
		}
		fmt.Fprintln(sum, words...)
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}
