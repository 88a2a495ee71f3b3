// Package check computes the four verdicts on a run from its history alone.
//
//   - promise: is the lock service linearizable as a lease?
//   - belief (mutual exclusion): did two clients believe they held the lock at once?
//   - damage (data integrity): was data corrupted, or another client's lock released or
//     renewed?
//   - progress (liveness): how long did clients wait, and did any wait forever?
//
// The verdicts are independent. A pause after the grant keeps the promise but breaks mutual
// exclusion; a clock jump breaks the promise; fencing prevents damage and changes neither.
//
// [Verdict] uses an exact, near-linear sweep, and [Porcupine] confirms its promise verdict.
// Every violation carries the events that prove it and the party to blame; package tell
// turns them into text. docs/reference/verdicts.md defines the verdicts, the violations and
// the end of a lease. The rest of the specification follows.
//
// # The sequential model
//
// An operation takes effect between its call and its return, or the sending of the deciding
// reply where that is known.
//
//   - A grant is legal if the holder has no confirmed operation still to come, its lease and
//     lock-delay are over, and the token exceeds the last one. The new grant then holds.
//   - A renewal is legal if the grant holds, and replaces its expiry.
//   - A release is legal if the grant holds, and frees the lock without a lock-delay.
//   - "Not held" is legal if the grant does not hold, or if its lease is over and it has no
//     confirmed operation still to come. It then does not hold, but a lock-delay remains.
//   - A read that names a holder is legal if that grant holds.
//   - A read that finds the lock free is legal if nobody holds it or the holder's lease is
//     over. Nobody holds it afterwards.
//
// In these examples, c1 has a lease from 0 s to 10 s.
//
//   - The identity is the grant, not the client. An earlier grant of c1 whose release timed
//     out does not excuse granting c2 the lock at 5 s.
//   - Time never goes back in a linearization. If c2's acquire spans 9 s to 11 s, it takes
//     effect at 10 s or later, and an operation that returned at 9.5 s cannot follow it.
//   - A grant precedes the server's record of its expiry or session end (etcd#11456). If c2's
//     session ends at 6 s while it waits, yet its acquire succeeds at 11 s, the promise is broken.
//   - A holder that deletes its own key gives up the lock, unless it does so in a refused
//     release. If c1's delayed cleanup deletes its key at 3 s, a grant to c2 at 4 s is legal.
//   - A client that is granted the lock again is one holder. Its first grant ends when it
//     learns of the second.
//   - Consequences of a violation are not reported again, but independent ones are. If both
//     releases succeed after a double grant, that is one violation. A token that goes backwards
//     is a second.
//
// # Unknown outcomes
//
// A timed-out operation may or may not have happened. Each is folded into the lease, so none
// stays pending.
//
//   - An unknown release ends the lease at its call, unless the grant was already known to be
//     over. If c1 is told "not held" at 2 s, its release at 3 s does not excuse that lost lease.
//   - An unknown acquire counts only if a later operation confirms it, and then promises nothing.
//   - An unknown longer renewal promises nothing.
//   - An unknown shorter renewal ends the lease at the requested time or at its call, whichever
//     is later.
//   - Refusals are dropped, as is "not held" for a grant that never existed. Refusing a free
//     lock can only affect progress.
//
// # Owners of keys
//
// A key's owner is the client whose request set it, if the server records that
// ([history.Event.Set]). Otherwise the value identifies the owner; among clients with the same
// value, it is the one granted most recently.
//
// # Three checkers
//
// Tests compare the sweep, porcupine and a brute-force oracle with a ticking clock on random
// histories. The oracle does not implement shared locks. In a history of more than 4,096
// operations on several locks, a lock whose operations never overlap may be run through the
// model without porcupine's search.
package check

import (
	"slices"
	"sync"
	"time"

	"locksim/history"
)

// Verdict returns the four verdicts on h, whose events are in order of time.
func Verdict(h *history.History) Verdicts {
	if len(h.Events) > maxPooledEvents {
		return Read(h).Verdict()
	}
	j := judges.Get().(*judge)
	defer judges.Put(j)
	j.forget()
	j.read(h)
	return j.verdicts()
}

// Verdict is [Verdict] for a history that has been read. It needs exclusive use of r.
func (r *Record) Verdict() Verdicts { return newJudge(r).verdicts() }

func (j *judge) verdicts() Verdicts {
	return Verdicts{
		Promise:  j.promise(),
		Belief:   j.belief(),
		Damage:   j.damage(),
		Progress: j.progress(),
	}
}

// maxPooledEvents keeps the pool from holding on to the memory of a long log.
const maxPooledEvents = 100_000

// judges are those that are free. They keep their memory, and forget the rest.
var judges = sync.Pool{New: func() any { return newJudge(newRecord()) }}

func newJudge(r *Record) *judge {
	return &judge{
		Record: r, disputes: map[dispute]*accusation{}, displaced: map[*grant]*accusation{},
		objects: map[object]*past{}, newest: map[under]newest{}, effects: map[object]int32{}, meddled: map[meddling]bool{},
	}
}

// forget leaves nothing but memory.
func (j *judge) forget() {
	j.Record.forget()
	clear(j.disputes)
	clear(j.displaced)
	clear(j.objects)
	clear(j.newest)
	clear(j.effects)
	clear(j.meddled)
	j.spells, j.releases = j.spells[:0], nil
}

// undecided is good, unless the run hit its bound before it could be decided.
func (r *Record) undecided(good Status) Status {
	if r.stopped == history.Bound {
		return Unknown
	}
	return good
}

// Verdicts are the four answers about one run.
type Verdicts struct {
	Promise  Promise  `json:"promise"`
	Belief   Belief   `json:"belief"`
	Damage   Damage   `json:"damage"`
	Progress Progress `json:"progress"`
}

// Charges are all in v, those of what is no failure by itself too.
func (v *Verdicts) Charges() []*Charge {
	list := []*Charge{&v.Progress.Charge, &v.Progress.Idle.Charge, &v.Progress.Vacant.Charge}
	list = slices.Grow(list, len(v.Promise.Breaches)+len(v.Belief.Windows)+len(v.Damage.Events)+len(v.Progress.Lost))
	for i := range v.Promise.Breaches {
		list = append(list, &v.Promise.Breaches[i].Charge)
	}
	for i := range v.Belief.Windows {
		list = append(list, &v.Belief.Windows[i].Charge)
	}
	for i := range v.Damage.Events {
		list = append(list, &v.Damage.Events[i].Charge)
	}
	for i := range v.Progress.OtherDeadlocks {
		list = append(list, &v.Progress.OtherDeadlocks[i])
	}
	for i := range v.Progress.Lost {
		list = append(list, &v.Progress.Lost[i].Charge)
	}
	return list
}

// Status is the one word of a verdict. Which words a verdict can have is said at its type.
type Status string

// The words.
const (
	Kept    Status = "kept"    // promise: every promise was kept
	Broken  Status = "broken"  // promise: at least one breach
	Unknown Status = "unknown" // any verdict: a bound was hit before it could be decided
	None    Status = "none"    // promise, belief: there was no lock; damage: there was none

	Exclusive   Status = "exclusive"   // belief: never two believers at once
	Overlapping Status = "overlapping" // belief: at least one window with two

	Damaged Status = "damaged" // damage: at least one event

	OK         Status = "ok"         // progress: everybody who waited was served, gave up by itself, or still could be
	Stalled    Status = "stalled"    // progress: a lock that nobody held was waited for to the end of the run, or until all gave up
	Deadlocked Status = "deadlocked" // progress: clients hold locks and wait for each other's, and no lease undoes it
)

// Blame names who broke the rules that the verdict is about.
type Blame string

// Whom an event can blame.
const (
	Service  Blame = "service"  // the lock's servers: their clocks, memory, replication
	Holder   Blame = "holder"   // the client that held the lock and went on after losing it
	Recipe   Blame = "recipe"   // the way the lock is used: a step that is missing or not atomic
	Resource Blame = "resource" // what the lock protects: it accepted what it could have refused
)

// Charge is why something went wrong, and whom that blames.
type Charge struct {
	// Facts prove it, in the order of time.
	Facts []Fact `json:"-"`
	// Cause is the same in words. It is empty until package tell has written it.
	Cause string `json:"cause,omitempty"`
	Blame Blame  `json:"blame,omitempty"`
	// Who is the culprit, a node or a client, where one can be named.
	Who string `json:"who,omitempty"`
}

// Promise is the verdict on the service: kept, broken, unknown, or none.
type Promise struct {
	Status   Status   `json:"status"`
	Breaches []Breach `json:"breaches"`
}

// Breach is one broken promise.
type Breach struct {
	// Kind is double-grant, confirmed-after-loss, stale-read, token-order or lost-lease.
	Kind string `json:"kind"`
	Lock string `json:"lock"`
	// At is when it came to light: the return of the operation that proves it.
	At time.Duration `json:"-"`
	// Early is how long before the end of the promise, or of its lock-delay, that
	// was, for a double-grant and a lost-lease; 0 otherwise, and where the promise
	// was over already, or had no end.
	Early time.Duration `json:"-"`
	Charge
}

// The kinds of breach.
const (
	DoubleGrant = "double-grant" // granted to another before the promise was over, without a release
	StaleRead   = "stale-read"   // a read that is not linearizable
	TokenOrder  = "token-order"  // a token not greater than an earlier grant's
	LostLease   = "lost-lease"   // told a holder that it lost a lock which it could not have lost

	// The contrary of a lost-lease: a release or an extension was confirmed for a
	// grant that did not hold the lock, since it had lost it to another, had
	// released it, or had never been made. Nobody was granted anything too early.
	ConfirmedAfterLoss = "confirmed-after-loss"
)

// Belief is the verdict on the clients: exclusive, overlapping, none or unknown.
type Belief struct {
	Status  Status   `json:"status"`
	Windows []Window `json:"windows"`
	// Total is the measure of all windows.
	Total time.Duration `json:"-"`
}

// Window is a maximal stretch of time in which one set of two or more clients
// believed that they hold one lock. Half-open: [From, To).
type Window struct {
	Lock    string        `json:"lock"`
	Holders []string      `json:"holders"` // sorted by name
	From    time.Duration `json:"-"`
	To      time.Duration `json:"-"`
	Charge
}

// Damage is the verdict on the resource: none, damaged or unknown.
type Damage struct {
	Status Status `json:"status"`
	Events []Harm `json:"events"`
}

// Harm is one thing that went wrong at the resource, or one lock that another than
// its owner released or prolonged. They stand in the order in which they happened, but
// for torn writes, which come last: only the end of the run shows them.
type Harm struct {
	// Kind is stale-write, lost-update, torn-write, duplicate-effect, wrong-release or
	// wrong-renewal.
	Kind string `json:"kind"`
	// Class is efficiency (work done twice) or correctness (data wrong).
	Class  string        `json:"class"`
	Client string        `json:"client"`
	At     time.Duration `json:"-"`
	Charge
}

// The kinds of damage.
const (
	StaleWrite      = "stale-write"      // a blind write accepted after another client's under a newer grant of the same lock
	LostUpdate      = "lost-update"      // a write accepted that was computed from a version since replaced
	TornWrite       = "torn-write"       // of writes that belong together, one stands when the run is over and another was not accepted
	DuplicateEffect = "duplicate-effect" // one effect performed twice
	WrongRelease    = "wrong-release"    // a client deleted the key of another client
	WrongRenewal    = "wrong-renewal"    // a client gave the key of another client a new term
	BrokenInvariant = "broken-invariant" // the user's own check of the data failed after the run
)

// The classes of damage.
const (
	Efficiency  = "efficiency"
	Correctness = "correctness"
)

// Progress is the verdict on waiting: ok, stalled, deadlocked or unknown.
type Progress struct {
	Status Status `json:"status"`
	// Longest is the longest that one client waited for one lock, from its first
	// attempt to the grant, to its giving up, or to the end of the run.
	Longest time.Duration `json:"-"`
	// Charge says who waits for what, and who keeps it from them, unless the status is ok.
	Charge
	// OtherDeadlocks are further wait cycles, which share no wait with that of Charge or each other.
	OtherDeadlocks []Charge `json:"other_deadlocks,omitempty"`
	// Idle is the longest that a lock was free while somebody waited for it, where that was a
	// second or more. That is no failure by itself.
	Idle Gap `json:"idle,omitzero"`
	// Vacant is a long time at the end of the run in which nobody held or requested a lock, after
	// its last holder lost it and kept running. For a leader election it means that nobody leads.
	Vacant Gap `json:"vacant,omitzero"`
	// Lost is what went wrong in a run in which no fault struck anybody, and no promise need be
	// broken. That is no failure by itself either.
	Lost []Loss `json:"lost,omitempty"`
}

// Gap is a time for which nobody believed to have a lock that somebody waited for, and why.
type Gap struct {
	Lock string        `json:"lock"`
	From time.Duration `json:"-"`
	To   time.Duration `json:"-"`
	Charge
}

// Loss is a lock that its client lost, or a write under it that was refused, with nothing wrong.
type Loss struct {
	Client string        `json:"client"`
	Lock   string        `json:"lock"`
	At     time.Duration `json:"-"`
	Charge
}
