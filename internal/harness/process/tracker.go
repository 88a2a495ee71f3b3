package process

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"locksim/clock"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/models"
	"locksim/sim"
	"locksim/trial"
)

// tracker follows the locks of one process. Markers drive it (markers.go), or
// else the requests alone (inference.go).
type tracker struct {
	*host
	witness *trial.Witness
	keys    *lockKeys
	// active holds the uses that have begun and not ended, the oldest first.
	active []*use
	// requests holds all that the process has sent, and sentAt their times by
	// its machine's monotonic clock.
	requests []*evidence.Request
	sentAt   []time.Duration
	// lastRetry is the latest request that a library has repeated on a thread of its own, or nil.
	lastRetry *evidence.Request
	// idleSince is the number of requests when the last operation ended.
	idleSince int
	// claims holds all that servers have granted the process.
	claims []*evidence.Claim
	// confirmed holds the last lease of each claim that the process has been told of.
	confirmed map[*evidence.Claim]lease
	// acquireShapes holds the shapes of the requests that an unmarked program acquires with.
	acquireShapes map[string]bool
	// released holds the last hold of each lock that an unmarked program seems
	// to have released, until it acquires that lock again.
	released map[string]*use
	// preludes is the set of the requests that it has sent during a prelude, whose locks are not followed.
	preludes map[*evidence.Request]bool
}

// use is one attempt to acquire a lock, and the hold that follows if it succeeds.
type use struct {
	*evidence.Hold
	// call is the position of its acquire in the history, counted from 1.
	call    int32
	witness *trial.Witness
	phase   evidence.Phase
	// id is the id of its markers, or empty.
	id string
	// statedTTL is the ttl of its markers, or 0.
	statedTTL time.Duration
	// since is the number of requests when the current operation began.
	since int
	// recorded is when the history got its attempt. Without an "acquire" marker
	// that is after the requests.
	recorded evidence.Moment
	// reentries counts the nested acquires that are not released yet.
	reentries int
	// promisedUntil is the end of the lease that the history has.
	promisedUntil time.Duration
	// lastVote is the latest request with which an unmarked acquire has gone on after its majority, or nil.
	lastVote *evidence.Request
	// refused holds the slots that have told the program that its claim is gone.
	refused map[slot]bool
	// contested means that another job of the process has asked for the lock while the claims were live.
	contested bool
	// superseded means that another job has asked for it after that. Only the
	// holder's own lineage still works under the hold.
	superseded bool
}

func newTracker(h *host, witness *trial.Witness) tracker {
	return tracker{host: h, witness: witness, keys: sim.PerRun[lockKeys](h.p.World()),
		confirmed: map[*evidence.Claim]lease{}, acquireShapes: map[string]bool{}, released: map[string]*use{},
		preludes: map[*evidence.Request]bool{}}
}

func (u *use) acquiring() bool { return u.phase == evidence.Acquiring }
func (u *use) holding() bool   { return u.phase == evidence.Holding }

func (t *tracker) beginAttempt(lock string, from guest.Caller) *use {
	u := &use{
		Hold:    &evidence.Hold{Client: t.Name(), Lock: lock, Thread: from.Thread, Acquirers: []guest.Caller{from}, Attempted: t.now()},
		witness: t.witness.Fork(), phase: evidence.Acquiring, since: len(t.requests), refused: map[slot]bool{},
	}
	u.recorded, u.Permits = u.Attempted, t.program.semaphoreOf(lock).Permits
	u.witness.Permits = u.Permits
	t.active = append(t.active, u)
	u.witness.Acquire(t.p, lock)
	u.call = int32(len(t.p.World().History().Events))
	return u
}

func (t *tracker) end(u *use) {
	u.phase, u.Done, t.idleSince = evidence.Idle, t.now(), len(t.requests)
	t.active = slices.DeleteFunc(slices.Clone(t.active), func(other *use) bool { return other == u })
}

// unanswered reports whether a server may have done something in the current
// operation that the program has not heard of.
func (t *tracker) unanswered(u *use) bool {
	return slices.ContainsFunc(t.requests[u.since:], func(r *evidence.Request) bool { return len(r.Keys) > 0 && !r.Received.Happened() })
}

func (t *tracker) failAttempt(u *use, reason string) {
	err := models.Refused(reason)
	if t.unanswered(u) {
		err = errors.New(reason)
	}
	grant := t.promise(u, t.claimsFor(u))
	t.end(u)
	u.witness.Acquired(t.p, u.Lock, grant, err)
}

// beginHold records that the program now acts as the holder, whatever the servers say.
func (t *tracker) beginHold(u *use, claims []*evidence.Claim) {
	u.phase, u.From, u.Claims, u.Granted = evidence.Holding, t.now(), claims, t.hasQuorum(claims)
	u.LastActive = u.From
	for _, c := range claims {
		if t.holderOf(c) == u {
			u.Acquirers = append(u.Acquirers, c.Request.Caller)
		}
	}
	t.log.Holds = append(t.log.Holds, u.Hold)
	grant, err := t.promise(u, claims), error(nil)
	if u.Granted {
		t.keys.add(claims[0].Key)
		u.TTL, u.promisedUntil = grant.Term, grant.Anchor+grant.Term
		u.witness.UnknownTTL = u.Traits().Expiry == evidence.StoredTimestamp && grant.Term == 0
		u.ExpiredOnArrival = grant.Term > 0 && u.From.At > u.promisedUntil
		if u.ExpiredOnArrival && claims[0].Ended.Before(u.recorded) { // The history has no place for the grant.
			grant, err = models.Grant{Assumed: true}, errors.New("it expired before the program reported it")
		}
	} else {
		grant, err = models.Grant{Assumed: true}, errors.New("no server granted it")
	}
	u.witness.Acquired(t.p, u.Lock, grant, err)
	u.Grant = u.witness.Grant(u.Lock)
}

func (t *tracker) sending(r *evidence.Request) {
	r.Shape = t.withoutPreparedIDs(r)
	if t.visitors.inPrelude > 0 {
		t.preludes[r], t.log.PreludeRequests = true, append(t.log.PreludeRequests, r)
	} else if t.program.Unmarked {
		t.inferAttempt(r)
	}
	t.requests, t.sentAt = append(t.requests, r), append(t.sentAt, t.p.Machine().Read(clock.Monotonic))
	r.Number, r.Sent = len(t.requests), t.now()
	t.keys.noteRequest(r)

	holder := cmp.Or(t.nearest(r.Caller, func(u *use) bool { return u.holding() && u.Concerns(r) }), t.nearest(r.Caller, (*use).holding))
	if holder != nil {
		r.Hold, r.Phase = holder.Hold, evidence.Holding
	}
	own := t.nearest(r.Caller, func(*use) bool { return true })
	if own != nil && (holder == nil || own.Thread == r.Caller.Thread && (own.Thread != 0 || slices.ContainsFunc(r.Keys, t.isLockKey))) {
		r.Phase = own.phase
	}
}

// executed runs on the server's side, so it must not pass any step of the process.
func (t *tracker) executed(r *evidence.Request) {
	if t.program.Unmarked {
		t.resumeAfterRewrite(r)
		t.reassign(r)
	}
	for _, e := range r.Effects {
		if e.Kind != evidence.Grant || t.preludes[r] {
			continue
		}
		t.claims = append(t.claims, e.Claim)
		if isRowLock(e.Key) {
			protocol.Refines(t, nextRows) // The run that learns the options does not know the locks yet.
		}
		if i := slices.Index(r.Keys, e.Key); slices.Contains(r.Keys[i+1:], e.Key) {
			protocol.Refines(t, oneAttempt)
		}
		if t.program.semaphoreOf(e.Key).AddsFirst {
			t.keys.entrants = append(t.keys.entrants, e.Claim)
		}
		// A slow server's vote, or a key that a renewal has set again, joins the hold.
		for _, u := range t.active {
			if t.program.Unmarked && u.Traits().LibraryRenews {
				continue // The grant begins a new hold.
			}
			if u.holding() && (t.isLateVote(u, e.Claim) || u.Covers(e.Key) && sentAsHolder(r, u.Hold)) {
				u.Claims = append(u.Claims, e.Claim)
			}
		}
	}
	t.exchangeClaims(r)
	for _, u := range t.active {
		if u.holding() && u.Affected(r, evidence.Renew) && !isRivalAcquire(r, u.Hold) {
			u.LastActive = r.Sent
		}
	}
	if t.program.Unmarked {
		t.inferRelease(r)
	}
}

func (t *tracker) received(r *evidence.Request) {
	for _, e := range r.Effects {
		if (e.Kind == evidence.Grant || e.Kind == evidence.Renew) && e.Claim.Client() == r.Client {
			t.confirmed[e.Claim] = lease{e.Claim, cmp.Or(e.Since, r), e.TTL}
		}
	}
	for _, u := range t.active {
		switch {
		case !u.holding() || !u.Granted:
		case u.Affected(r, evidence.Renew) || u.Affected(r, evidence.Grant):
			t.renewed(u, r)
		case sentAsHolder(r, u.Hold):
			t.noteRefusal(u, r)
		}
	}
	if t.program.Unmarked && !t.preludes[r] {
		t.inferHold(r)
	}
}

func (t *tracker) renewed(u *use, r *evidence.Request) {
	for _, e := range r.Effects {
		delete(u.refused, slot{r.Service, e.Key})
	}
	if !t.lostQuorum(u) {
		u.Refusals = nil
	}
	if u.Traits().LibraryRenews && u.Claims[len(u.Claims)-1].Ended.Happened() {
		return // The reply is read after the lease has ended, and promises nothing.
	}
	grant := t.promise(u, u.Claims)
	if until := grant.Anchor + grant.Term; until != u.promisedUntil {
		u.TTL, u.promisedUntil = cmp.Or(u.TTL, grant.Term), until
		u.witness.Extended(t.p, u.Lock, grant)
	}
}

// noteRefusal checks whether a reply tells the program that its lock is gone:
// the request looked at the lock's key, found no claim of the hold there, and
// changed nothing.
func (t *tracker) noteRefusal(u *use, r *evidence.Request) {
	if r.Has(evidence.Renew, evidence.Grant) || u.Permits > 1 && u.Claims[0].Counter { // A count does not say who is in it.
		return
	}
	refused := false
	for _, e := range r.Effects {
		at := slot{r.Service, e.Key}
		live := func(c *evidence.Claim) bool { return slotOf(c) == at && !c.Ended.Before(r.Executed) }
		// An earlier attempt with the same token may have left a vote, which looks like one of the hold's own.
		looksOwn := func(c *evidence.Claim) bool { return t.voters(c.Key) > 1 && live(c) && t.siblings(u.Claims[0], c) }
		asks := e.Kind == evidence.Read && !e.Ambiguous && u.Covers(e.Key) && !r.IsTable(e.Key)
		if asks && !slices.ContainsFunc(u.Claims, live) && !slices.ContainsFunc(t.claims, looksOwn) {
			u.refused[at], refused = true, true
		}
	}
	if refused && t.lostQuorum(u) {
		u.Refusals = append(u.Refusals, r)
		u.witness.Lost(t.p, u.Lock)
	}
}
