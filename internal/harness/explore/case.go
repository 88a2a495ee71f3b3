package explore

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"locksim/check"
	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/process"
	"locksim/trial"
)

const (
	// hop is the time that each message takes.
	hop = time.Millisecond
	// maxEvents ends a run that does not finish.
	maxEvents = 300_000
	// defaultPace suits the runs in which it does not matter how often a waiter has tried, and
	// exhaustingPace those that are meant to use up its retries.
	defaultPace, exhaustingPace = 50, 4000
	// absent is the start time of a client that takes no part.
	absent = -1
)

// Case is one run of a target.
type Case struct {
	// Starts holds the start times of c1, c2 and so on.
	Starts  []time.Duration
	Faults  fault.Schedule
	Horizon time.Duration
	// Headway is how long after its start time a client gets its trigger, or 0 if the start time is that of
	// its process. Boots then replaces the usual times at which the first processes start.
	Headway time.Duration   `json:",omitempty"`
	Boots   []time.Duration `json:",omitempty"`
	// Lateness holds the pauses that time the clients of a program that follows the
	// wall clock, take c1 past a throttle, or skip hours of polling. The rules do not count them as faults.
	Lateness []Lateness `json:",omitempty"`
	// OtherWrite is when an unrelated client writes to the servers, or 0.
	OtherWrite time.Duration `json:",omitempty"`
	// Again is how much later each copy gets its HTTP requests from a second caller, or 0 for never.
	Again time.Duration `json:",omitempty"`
	// Restart starts c1 again under its own name once it has ended.
	Restart bool `json:",omitempty"`
	// Aftermath continues the run until long after its faults, unless it is nil. It may replace Horizon.
	Aftermath *Aftermath `json:",omitempty"`
	// Tally is when the work is counted, and compared with that without the faults and that of c1 alone. It may be nil.
	Tally *judge.Window `json:",omitempty"`
	// Assented means that the run is compared with one in which a release without the lock seems to succeed; see [judge.Stray].
	Assented bool `json:",omitempty"`
	// Checked stops the copies at the horizon, and runs the target's checks.
	Checked bool `json:",omitempty"`
	// Extra means that more copies or requests work than the user has asked for. The user's invariants
	// and checks may count them, and so do not apply.
	Extra bool `json:",omitempty"`
	// Varied gives the run another seed and a slower network.
	Varied bool `json:",omitempty"`
	// Pace is the number of futile attempts after which a client is slowed down. Zero stands for
	// defaultPace in a case that is yet to be simulated, and for never in one that is reported.
	Pace int `json:",omitempty"`
}

// Lateness makes a client's timer fire late, by a pause just before it is due.
type Lateness struct {
	Client  int
	At, For time.Duration
}

func (l Lateness) caused(e history.Event) bool {
	return e.Who == clientName(l.Client) && fault.Recorded(e.Value).Kind == fault.KindPause &&
		(e.Kind == history.Fault && e.At == l.At || e.Kind == history.Heal && e.At == l.At+l.For)
}

func clientName(index int) string { return "c" + strconv.Itoa(index+1) }

// with returns the case with one more fault.
func (c Case) with(f fault.Fault) Case {
	c.Faults = append(slices.Clip(c.Faults), f)
	return c
}

// at returns the case with one more fault, at a time.
func (c Case) at(instant time.Duration, action fault.Action) Case {
	return c.with(fault.At(instant).Do(action))
}

// idling returns the case with every client but one paused from one time to another. A client that is
// still polling after a lease and a turn of work would only repeat itself.
func (c Case) idling(except string, from, to time.Duration) Case {
	for i, start := range c.Starts {
		if start != absent && clientName(i) != except && from < to {
			c.Lateness = append(slices.Clip(c.Lateness), Lateness{i, from, to - from})
		}
	}
	return c
}

// firstGrant is the moment at which c1 has acquired its first lock.
var firstGrant = fault.After("c1", "acquire", 1)

// run is a case that has been simulated.
type run struct {
	*judge.Run
	source Case
	// events is its cost.
	events int
	// err means that the simulation failed. The evidence ends there.
	err error
	// unfinished means that it hit the bound on events.
	unfinished bool
	// workUnseen means that an observation hit that bound while the client may have been working on an expired lease.
	workUnseen bool
	// missed means that a fault was not injected.
	missed  bool
	promise check.Status
	// harms is nil until the run has been assessed, and buggy then means that it has an error, or does worse than its control.
	harms judge.Harms
	buggy bool
	// followsBug means that it varies a run whose harm was no limit of the design.
	followsBug bool
	// contended means that another client tried the lock while the fault mattered.
	contended bool
}

// simulate runs a case without judging it.
func (w *worker) simulate(t *Target, c Case, bound int) *run {
	w.leaveIfInterrupted()
	if c.Pace, c.Headway = cmp.Or(c.Pace, defaultPace), w.headway; !w.sharesBoots() {
		c.Boots = nil
	}
	interruptible := *t
	interruptible.Program.Interrupted = w.ctx.Done()
	spec, err := interruptible.Spec(c)
	var result trial.Result
	if spec.Bound = bound; err == nil {
		result, err = w.runner.Run(&spec)
	}
	w.leaveIfInterrupted() // The run may have been cut short.
	world := w.runner.World()
	if w.sharesBoots() {
		c.sortProcesses(process.Evidence(world))
	}
	recorded := judge.NewRun(process.Evidence(world), world.History(), result.Damage, &w.baseline)
	for _, late := range c.Lateness {
		recorded.Faults, recorded.Staggered = slices.DeleteFunc(recorded.Faults, late.caused), recorded.Staggered || late.Client == 0
	}
	if end := c.staged().Horizon; c.Checked {
		stopsForCheck := func(e history.Event) bool { return e.At >= end }
		recorded.End, recorded.Faults = min(recorded.End, end), slices.DeleteFunc(recorded.Faults, stopsForCheck)
	}
	if c.Extra {
		recorded.BrokenInvariants = nil
	}
	recorded.Watch, recorded.Tally = c.watch(), c.Tally
	if !recorded.Paced && c.Pace == defaultPace {
		c.Pace = 0
	}
	events := result.Events + requestEvents*len(recorded.Requests)
	w.result.cost.add(cost{runs: 1, events: events})
	return &run{
		Run:    recorded,
		source: c, events: events, err: err, promise: result.Promise.Status,
		unfinished: world.History().Stopped == history.Bound,
		missed:     len(result.Missed) > 0,
	}
}

// pauseAtReply pauses the client of a request just before it reads the reply.
func pauseAtReply(q *evidence.Request, duration time.Duration) fault.Fault {
	return fault.Before(q.Client, "reply", max(1, q.ReplyNumber)).Do(fault.Pause(q.Client, fault.GC, duration))
}

// examine simulates a case, and those that the judge has to compare it with.
func (w *worker) examine(c Case, bound int) *run {
	r := w.simulate(&w.Target, c, bound)
	control := func(c Case) *judge.Run {
		if !r.isWhole() {
			return nil
		}
		c.Checked = false
		control := w.simulate(&w.Target, c, bound)
		r.unfinished = !control.isWhole() // The run tells nothing without it.
		if r.unfinished {
			return nil
		}
		return control.Run
	}
	switch {
	case c.Tally != nil:
		c.Faults = nil
		r.Control = control(c)
		c.Starts = c.Starts[:1]
		r.Alone = control(c)
	case c.Aftermath != nil && c.Aftermath.Controlled:
		r.Control = control(c.aftermathControl())
	case c.Assented && r.isWhole():
		r.Assented = w.assented(r, bound)
	}
	return r
}

// assented repeats a run with the holder's reply to its first release without the lock. It returns nil if that tells nothing.
func (w *worker) assented(r *run, bound int) *judge.Run {
	stray, found := r.FirstStray()
	if !found {
		return nil
	}
	target := w.Target
	target.Program = target.Program.Answered(stray.Release, stray.Assent)
	if control := w.simulate(&target, r.source, bound); control.isWhole() {
		return control.Run
	}
	return nil
}

// isWhole reports whether a run has gone to its end as it would have in production.
func (r *run) isWhole() bool { return r.err == nil && !r.unfinished && !r.distorted() }

// try runs a case and has it judged as a part of the current experiment.
func (w *worker) try(c Case) *run { return w.tryWithin(c, w.eventLimit()) }

func (w *worker) tryWithin(c Case, bound int) *run {
	c.Checked = len(w.Checks) > 0 && !c.Extra
	r := w.examine(c, bound)
	w.assess(r)
	return r
}

// firstHold returns the first hold that matches, or nil.
func (r *run) firstHold(matches func(*evidence.Hold) bool) *evidence.Hold {
	if i := slices.IndexFunc(r.Holds, matches); i >= 0 {
		return r.Holds[i]
	}
	return nil
}

// rivalActive reports whether a client other than subject held a lock, or
// reached a server with a request for one, at some time from one instant to another.
func (r *run) rivalActive(subject string, from, to time.Duration) bool {
	return slices.ContainsFunc(r.Holds, func(h *evidence.Hold) bool {
		return h.Client != subject && h.From.At <= to && r.HeldUntil(h) >= from
	}) || slices.ContainsFunc(r.Requests, func(q *evidence.Request) bool {
		arrived, finished := cmp.Or(q.Blocked, q.Executed), q.Executed.Happened() && q.Executed.At < from
		return q.Client != subject && arrived.Happened() && arrived.At <= to && !finished && r.IsLockRequest(q)
	})
}

// exposure returns the first hold of a client that outlasts its claims, and the
// time from which it does. The hold is nil if there is none.
func (r *run) exposure(client string) (*evidence.Hold, time.Duration) {
	return r.firstExposure(func(h *evidence.Hold) bool { return h.Client == client })
}

// firstExposure is exposure for the holds that match.
func (r *run) firstExposure(matches func(*evidence.Hold) bool) (*evidence.Hold, time.Duration) {
	for _, h := range r.Holds {
		if !matches(h) {
			continue
		}
		var ends []time.Duration
		for _, c := range h.Claims {
			end := max(c.Expires, c.Expires+takeoverSlack(c)) // The sum may overflow.
			if c.TTL == 0 && c.Traits.Expiry != evidence.SessionEnd && r.Lease > 0 {
				end = c.Refresh.Executed.At + r.Lease
			}
			if c.Ended.Happened() {
				end = min(end, c.Ended.At+c.Embargo)
			}
			ends = append(ends, end)
		}
		from := h.From.At
		if slices.Sort(ends); h.Granted {
			from = max(from, ends[(len(ends)-1)/2])
		}
		if from < r.HeldUntil(h) {
			return h, from
		}
	}
	return nil, 0
}
