package process

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
)

// A service or a queue worker never exits, and its timers would keep a run going. With
// [Options.Idle], one that has had nothing to do for that long is paused for the rest of the run.

// idleness is what tells whether a process is at work.
type idleness struct {
	// lastWork is the process's monotonic time when it last did something.
	lastWork time.Duration
	// listened is that time when it last began to listen.
	listened time.Duration
	// beat is the wall time of that.
	beat time.Duration
	// answered is its monotonic time when it last finished an HTTP request.
	answered time.Duration
	// settled is the answer of [Shortcuts.IsSettled], or nil until it has been asked.
	settled *bool
	// fedPolls means that it has left something for its [Polls] to find, such as a job that is due later.
	fedPolls bool
	// heartbeat is the shortest silence after which a server ends one of its connections, or 0.
	heartbeat time.Duration
	// inFlight holds its requests that may still be unanswered. A wait for a job, or an unread SUBSCRIBE, is no work.
	inFlight []*evidence.Request
}

func (h *host) noteWork() { h.idleness.lastWork = h.Monotonic() }

// IsWork reports whether a request is more than a ping, or a worker's upkeep of its queue.
func (o *Options) IsWork(r *evidence.Request) bool {
	isPoll := func(e evidence.Effect) bool { return e.Upkeep && e.Kind == evidence.Read }
	return slices.ContainsFunc(r.Keys, func(key string) bool { return !o.Queue.Match(key) }) ||
		slices.ContainsFunc(r.Effects, func(e evidence.Effect) bool { return !o.Queue.Match(e.Key) && !isPoll(e) })
}

// Polls are the requests with which a service would never be idle, although they have nothing to do with its HTTP requests.
type Polls interface {
	// Includes reports whether a request is one of them.
	Includes(r *evidence.Request) bool
	// AreFedBy reports whether another request changes what they look at.
	AreFedBy(r *evidence.Request) bool
}

func (h *host) noteFeeding(r *evidence.Request) {
	isOwn := func(x *evidence.Exchange) bool { return x.Client == h.Name() }
	if h.program.Polls != nil && slices.ContainsFunc(h.log.Exchanges, isOwn) && h.program.Polls.AreFedBy(r) {
		h.idleness.fedPolls = true
	}
}

// onlyPolls reports whether a request leaves a service idle. None does before the last response: its timers
// would be late, and a replay without shortcuts would number the requests otherwise.
func (h *host) onlyPolls(r *evidence.Request) bool {
	isDone := h.visitors.unfinished == 0 && !h.terminated && !h.idleness.fedPolls
	return h.program.Polls != nil && isDone && !r.Failed && h.program.Polls.Includes(r)
}

// untilIdle returns how long the process still runs if it does no more work, and whether there is such a limit.
func (h *host) untilIdle() (remaining time.Duration, limited bool) {
	if h.program.Idle == 0 {
		return 0, false
	}
	if h.awaitsReply() || h.visitors.unfinished > 0 || slices.ContainsFunc(h.locks.active, (*use).acquiring) {
		return 0, false
	}
	return h.idleness.lastWork + h.program.Idle - h.Monotonic(), true
}

// SettlingTime is how long a service is watched after its last response, before it is asked whether it is settled.
const SettlingTime = 100 * time.Millisecond

// isSettled reports whether the process need not run for the rest of its idle time.
func (h *host) isSettled() bool {
	idleness := &h.idleness
	if h.program.IsSettled == nil || h.visitors.unfinished > 0 || h.terminated || h.Monotonic() < idleness.answered+SettlingTime {
		return false
	}
	if idleness.settled == nil {
		idleness.settled = new(h.program.IsSettled(h.log, h.Name()))
	}
	return *idleness.settled
}

// awaitsReply reports whether some work of the process is at a server.
func (h *host) awaitsReply() bool {
	h.idleness.inFlight = slices.DeleteFunc(h.idleness.inFlight, func(r *evidence.Request) bool {
		// The keys of an SQL statement are not known before it has been executed.
		return r.Received.Happened() || r.Abandoned.Happened() || r.OneWay || !h.program.IsWork(r) && !r.Connected.Happened()
	})
	return len(h.idleness.inFlight) > 0
}

// The libraries of an idle service wake it up to a hundred times a second, which would be most of the cost of a
// run. So its timers fire late, as on a loaded machine: by a share of the time for which it has been idle.
const (
	dozeShare = 4
	// maxDoze stays below the 30 s after which connection pools suspect that the clock has jumped.
	maxDoze = 10 * time.Second
)

// Sleep is a deeper doze, from some time of a run. The timers of a service then fire only at the
// multiples of Tick on its wall clock, and at those of Beat after its boot. The zero value is no sleep.
type Sleep struct{ From, Tick, Beat time.Duration }

// doze returns the timeout with which a service really waits. No timer is late while it handles a request or has a lease.
func (h *host) doze(timeout time.Duration) time.Duration {
	serves := !h.program.Punctual && h.program.Trigger != AtStart && len(h.program.Requests) > 0 && len(h.listeners) > 0
	sleep := h.program.Sleep
	sleeps := sleep.Tick > 0 && h.p.World().Now() >= sleep.From
	if !serves && !sleeps || timeout <= 0 || h.visitors.open > 0 || h.awaitsReply() || h.locks.needsTimers() {
		return timeout
	}
	idle := h.Monotonic() - max(h.idleness.lastWork, h.idleness.listened+WarmUp)
	if sleeps && idle+timeout >= time.Second {
		return max(timeout, min(h.untilTick(sleep.Tick, sleep.Beat), cmp.Or(h.idleness.heartbeat/2, sleep.Tick)))
	}
	late := min(idle/dozeShare, maxDoze, cmp.Or(h.idleness.heartbeat/2, maxDoze))
	if h.program.KeepsTicks {
		late = min(late, h.untilTick(time.Minute, maxDoze))
	}
	return max(timeout, late)
}

// untilTick returns when a scheduled job may next be due: at a multiple of a tick of the wall clock, or of a beat after the boot.
func (h *host) untilTick(tick, beat time.Duration) time.Duration {
	const rounding = 20 * time.Millisecond // A timer for that time may be due a little later.
	now := h.PeekWall()
	return min(tick-(now-rounding)%tick, beat-(now-h.idleness.beat-WarmUp/4)%beat)
}

func (h *host) SendsHeartbeats(timeout time.Duration) {
	if timeout > 0 {
		h.idleness.heartbeat = min(timeout, cmp.Or(h.idleness.heartbeat, timeout))
	}
}

// needsTimers reports whether the process is acquiring a lock, or has one that a late timer could lose. Until
// the locks are known, every key that it has set on a condition counts as one.
func (t *tracker) needsTimers() bool {
	now := t.now()
	isLive := func(c *evidence.Claim) bool { return c.LiveAt(now) }
	mayBeLock := func(c *evidence.Claim) bool { return len(t.program.Lock) == 0 && c.Conditional && isLive(c) }
	inUse := func(u *use) bool { return u.acquiring() || slices.ContainsFunc(u.Claims, isLive) }
	return slices.ContainsFunc(t.active, inUse) || slices.ContainsFunc(t.claims, mayBeLock)
}
