package explore

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/evidence"
)

// Without markers, a lock is whatever makes a rival wait or skip its work. Each key that could do so
// is probed: c1 is paused just after it has set the key, and c2 arrives. A name only breaks ties, and
// only in favour of more checks.

// maxProbes is the number of keys that are probed.
const maxProbes = 12

// candidate is a family of keys that a solo run sets.
type candidate struct {
	// claim is the first, and scene the solo run that has it.
	claim *evidence.Claim
	scene *run
	// released means that the program removes the key again, or tries to.
	released bool
}

// lockWord matches the end of a word, so that a leaderboard is no leader.
var lockWord = regexp.MustCompile(`(?i:(^|[^bc])lock(ed)?|mutex|(^|[^e])lease|leader|semaphore)s?($|[^a-z])`)

// calledLock reports whether the key's name says that it is a lock. A lock whose release was
// forgotten behaves exactly like a record that a job is done, so nothing else can tell.
func (c *candidate) calledLock() bool {
	return lockWord.MatchString(strings.NewReplacer("unlock", "", "Unlock", "", "UNLOCK", "").Replace(c.name()))
}

// name returns the part of the key that the program has chosen. That of a row begins with its kind.
func (c *candidate) name() string {
	if _, name, found := strings.Cut(c.claim.Key, ":"); found && c.isRow() {
		return name
	}
	return c.claim.Key
}

func (c *candidate) family() string { return evidence.Family(c.claim.Key) }

// isRow reports whether the server takes the key for data, and leaves its expiry to the clients.
func (c *candidate) isRow() bool { return c.claim.Traits.Expiry == evidence.StoredTimestamp }

// isPrimitive reports whether the key is a lock without a probe: the server offers it as one, or it is
// a row that its owner gives up or renews, and that others take over once it is old.
func (c *candidate) isPrimitive() bool {
	if c.isRow() {
		return c.claim.Lapses && (c.released || c.claim.Refresh != c.claim.Request)
	}
	return c.claim.Traits.Expiry != evidence.ServerTTL || c.claim.Traits.LibraryRenews
}

// actsAsLock reports whether the key has two of the three marks of a lock: it is set on a condition,
// it expires, and it is removed again.
func (c *candidate) actsAsLock() bool {
	expires := c.claim.TTL > 0
	return !c.isRow() && (c.claim.Conditional && (expires || c.released) || expires && c.released)
}

// candidates returns the keys of some solo runs that could hold up a rival, in the order of their first use.
func (e *explorer) candidates(solos ...*run) []*candidate {
	var all []*candidate
	for _, r := range solos {
		var previous *evidence.Request
		for _, q := range r.Requests {
			for _, effect := range q.Effects {
				claim := effect.Claim
				if effect.Kind != evidence.Grant || claim.Auxiliary || e.Program.Data.Match(claim.Key) || e.Program.Queue.Match(claim.Key) {
					continue
				}
				c := &candidate{claim: claim, scene: r, released: claim.Surrendered()}
				if i := slices.IndexFunc(all, func(known *candidate) bool { return known.family() == c.family() }); i >= 0 {
					all[i].released = all[i].released || c.released
					continue
				}
				c.released = c.released || claim.Conditional && r.triesToRelease(claim)
				if claim.Conditional || c.released || c.isPrimitive() || checksFirst(previous, q, claim.Key) && claim.TTL > 0 {
					all = append(all, c)
				}
			}
			if len(q.Effects) > 0 {
				previous = q
			}
		}
	}
	return all
}

// checksFirst reports whether a request for a key directly follows a read of it.
func checksFirst(previous, q *evidence.Request, key string) bool {
	return previous != nil && slices.Contains(previous.Keys, key) && !previous.Has(evidence.Write) && q.Sent.At-previous.Received.At <= 5*hop
}

// triesToRelease reports whether the last request for a claim's key is a later call that changes nothing.
// That is a release which has no effect, or one that comes after the TTL.
func (r *run) triesToRelease(c *evidence.Claim) bool {
	for _, q := range slices.Backward(r.Requests) {
		if q.Service == c.Request.Service && slices.Contains(q.Keys, c.Key) && len(q.Effects) > 0 {
			sameCode := slices.ContainsFunc(r.Requests, func(earlier *evidence.Request) bool {
				return earlier.Shape == q.Shape && !c.Request.Sent.Before(earlier.Sent)
			})
			return !sameCode && !q.Has(evidence.Write, evidence.Renew) && q.Sent.At-c.Request.Received.At > 5*hop
		}
	}
	return false
}

// reaction is what a rival does when it finds a key taken.
type reaction uint8

const (
	// unreached means that it never asks for the key: another stops it first, or it has one of its own.
	unreached reaction = iota
	proceeds
	skips
	waits
)

// probe lets c2 arrive while c1 is paused with a candidate's key. Rival is the solo run of c2. The
// run is nil if there was nothing to try.
func (w *worker) probe(c *candidate, rival *run) (reaction, *run) {
	key := c.claim.Key
	// A first try that fails alone, as for a script that is not loaded, succeeds once c1 has been there.
	i := slices.IndexFunc(rival.Requests, func(q *evidence.Request) bool {
		return touches(q, key) || q.Failed && slices.Contains(q.Keys, key)
	})
	if i < 0 || c.scene == rival {
		return unreached, nil
	}
	asks, last := rival.Requests[i], c.scene.lastVote(c.claim)
	next, until := rival.afterGrant(key)
	// c1 starts late enough for c2 to come after it.
	lead, rivalLead := last.Executed.At-c.scene.source.Starts[0], asks.Sent.At-rival.source.Starts[1]
	start := max(0, rivalLead-lead)
	arrival, window := start+lead+2*hop, until-asks.Sent.At
	probed := Case{Starts: []time.Duration{start, arrival - rivalLead}, Horizon: arrival + window + window/10 + time.Second}
	if asks.Sent.At < w.beforeTrigger(rival.source, 1) { // Both set the key while they boot, which start times do not delay.
		probed.Boots = []time.Duration{start, probed.Starts[1] + secondBoot}
		if gap := asks.Sent.At - last.Executed.At; gap > 0 && (c.claim.TTL == 0 || 2*gap < c.claim.TTL) { // The usual boots will do.
			arrival = asks.Sent.At
			probed = Case{Starts: []time.Duration{0, 0}, Horizon: arrival + window + window/10 + time.Second}
		}
	}
	r := w.simulate(&w.Target, probed.with(pauseAtReply(last, probed.Horizon)), maxEvents/10)

	var refused []*evidence.Request
	granted := false
	for _, q := range r.Requests {
		switch {
		case q.Client != clientName(1):
		case next != nil && q.Shape == next.Shape && (granted || len(refused) > 0) && !(granted && len(refused) > 0 && q.Sent.At > arrival+c.claim.TTL/2):
			return proceeds, r
		case hasEffectOn(q, key, evidence.Grant):
			if granted = true; c.isRow() && hasEffectOn(q, key, evidence.Remove) { // It overwrites the row like any data.
				return proceeds, r
			}
		case touches(q, key) && !granted:
			refused = append(refused, q)
		}
	}
	exit := r.Exited(clientName(1))
	leavesEarly := exit.Happened() && exit.At < arrival+window/2 && window > 20*hop
	switch {
	case len(refused) == 0 && !granted:
		return unreached, r
	case len(refused) == 0:
		return proceeds, r
	case len(refused) > 1 && refused[0].Shape == refused[len(refused)-1].Shape && refused[len(refused)-1].Sent.At > arrival+10*hop:
		return waits, r
	case next != nil || c.claim.Conditional || c.released && !granted || leavesEarly:
		return skips, r
	}
	return proceeds, r
}

func touches(q *evidence.Request, key string) bool {
	return !q.Failed && (len(q.Effects) > 0 || q.Blocked.Happened()) && slices.Contains(q.Keys, key) ||
		slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Key == key })
}

func hasEffectOn(q *evidence.Request, key string, kind evidence.EffectKind) bool {
	return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Kind == kind && e.Key == key })
}

// lastVote returns the last of the requests that set the same key as a claim on several servers.
func (r *run) lastVote(c *evidence.Claim) *evidence.Request {
	last, servers := c.Request, []string{c.Request.Service}
	for _, q := range r.Requests {
		if q.Shape == last.Shape && !slices.Contains(servers, q.Service) && q.Has(evidence.Grant) && q.Sent.Before(c.Ended) {
			last, servers = q, append(servers, q.Service)
		}
	}
	return last
}

// afterGrant returns the first request that a solo run makes for something else once it has set a
// key, and when it sends that. Without one, the time is that of the run's end.
func (r *run) afterGrant(key string) (next *evidence.Request, at time.Duration) {
	var grant *evidence.Request
	for _, q := range r.Requests {
		switch {
		case grant == nil && hasEffectOn(q, key, evidence.Grant):
			grant = q
		case grant != nil && len(q.Effects) > 0 && !touches(q, key) && q.Shape != grant.Shape && r.Continues(q, grant):
			return q, q.Sent.At
		}
	}
	if at = cmp.Or(r.Processes[0].Ended.At, r.End); grant != nil {
		at = min(at, grant.Sent.At+time.Minute)
	}
	return nil, at
}

// inferLocks returns the families of the keys that serve as locks in the solo runs of c1 and c2.
func (w *worker) inferLocks(first, second *run, report *Report) evidence.Patterns {
	all := withoutStartUp(w.candidates(first, second), report)
	if len(all) == 1 && (all[0].actsAsLock() || all[0].isPrimitive()) {
		return evidence.Patterns{all[0].family()}
	}
	// A gate holds up a rival, but is left to expire.
	var locks, gates, others []*candidate
	for i, c := range all {
		found := unreached
		if i >= maxProbes && c.actsAsLock() {
			report.addGap(Gap{What: "the key " + c.claim.Key, Reason: "too many keys could be locks; name them with --lock", Blocking: true})
			continue
		} else if i < maxProbes && !c.isPrimitive() {
			found, _ = w.probe(c, second)
		}
		switch holdsUp := found == skips || found == waits; {
		case isPartOfRelease(c, locks):
		case c.isPrimitive() && !guardsTransaction(c, locks), holdsUp && c.released, found == waits && c.claim.TTL == 0:
			locks = append(locks, c)
		case found == unreached && c.claim.Conditional && c.released && !c.isPrimitive() && !c.isRow():
			locks = append(locks, c)
		case holdsUp && (c.claim.TTL > 0 || c.claim.Lapses || c.calledLock()):
			gates = append(gates, c)
		case holdsUp:
			report.addGap(Gap{What: "the key " + c.claim.Key, Reason: "it makes a rival skip its work, and is neither released nor " +
				"left to expire, so it is taken for a record that the work is done. If it is a lock, name it with --lock"})
		case c.actsAsLock(), c.released && c.calledLock() && !c.isRow():
			others = append(others, c) // It may be a semaphore, or a lock that excludes nobody.
		}
	}
	if len(locks) == 0 {
		locks = gates
	}
	if len(locks) == 0 && len(others) > 0 {
		locks = others[:1]
	}
	var families evidence.Patterns
	for _, c := range locks {
		families = append(families, c.family())
	}
	return families
}

// isPartOfRelease reports whether a key is set by the request that frees a lock, as a wake-up signal is.
func isPartOfRelease(c *candidate, locks []*candidate) bool {
	return !c.isPrimitive() && slices.ContainsFunc(locks, func(lock *candidate) bool { return lock.claim.EndedBy == c.claim.Request })
}

// guardsTransaction reports whether a candidate is a session's lock that is taken under a lock of
// another kind, as a row is locked on the way to its update.
func guardsTransaction(c *candidate, locks []*candidate) bool {
	return c.claim.Traits.Expiry == evidence.SessionEnd && slices.ContainsFunc(locks, func(outer *candidate) bool {
		return outer.scene == c.scene && outer.claim.Traits.Expiry != evidence.SessionEnd && outer.claim.LiveAt(c.claim.Request.Executed)
	})
}

// passThrottle looks for a key that keeps rivals from reaching the lock, and that is left to expire.
// From then on c1 is delayed until that key has expired, so that a rival can get past it too.
func (e *explorer) passThrottle(w *worker, report *Report) {
	hold := e.solo.Holds[0]
	for _, c := range e.candidates(e.solo) {
		claim := c.claim
		if c.released || claim.TTL == 0 || e.baseline.LockKeys.Match(claim.Key) || !claim.Request.Received.Before(hold.Claims[0].Request.Sent) {
			continue
		}
		found, r := w.probe(c, e.contenders[0])
		reachesLock := func(q *evidence.Request) bool { return q.Client == clientName(1) && r.IsLockRequest(q) }
		if found != skips && found != waits || slices.ContainsFunc(r.Requests, reachesLock) {
			continue
		}
		delayed := e.solo.source
		delayed.Lateness = []Lateness{{At: claim.Refresh.Executed.At + hop/2, For: claim.TTL + 20*hop}}
		if solo := w.observeCase(delayed, 0); len(solo.Holds) > 0 {
			e.solo = solo
			report.addGap(Gap{What: "the key " + claim.Key, Reason: "it is left to expire, so it is taken for a throttle. " +
				"The lock behind it is tested with a client that is delayed until then"})
		}
		return
	}
}
