package postgres

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"locksim/history"
	"locksim/internal/harness/evidence"
)

// The prefixes of the keys of locks.
const (
	advisoryPrefix = "advisory-lock:"
	rowPrefix      = "row:"
	leasePrefix    = "lease:"
)

// sessionLock is an advisory lock or a row lock.
type sessionLock struct {
	claim *evidence.Claim
	// entry is what stays in pg_locks while it is held: its key, or its transaction.
	entry string
}

// observeLocks compares a session's locks with those before its turn.
func (s *server) observeLocks(x *session) {
	var advisory, transactions []string
	if x.backend != nil {
		for _, lock := range s.query("EXECUTE locks(%d)", x.pid) {
			switch kind, granted, id := lock[0], lock[1] == "t", lock[2]; {
			case !granted:
				s.noteWait(x, kind, id)
			case kind == "advisory":
				advisory = append(advisory, advisoryPrefix+id)
			default:
				transactions = append(transactions, id)
			}
		}
	}
	var kept []sessionLock
	for _, lock := range x.locks {
		switch {
		case slices.Contains(advisory, lock.entry) || slices.Contains(transactions, lock.entry):
			kept = append(kept, lock)
		case x.current == nil:
			s.lose(lock.claim, history.FreedSession)
		default:
			s.remove(x.current, lock.claim, history.FreedDeleted)
		}
	}
	x.locks = kept
	for _, key := range advisory {
		s.grantToSession(x, key, key)
	}
	if len(transactions) == 0 {
		return
	}
	rows := s.flaggedRows(x)
	if x.current.tokens.LocksRows() {
		rows = append(rows, s.lockedRows(x.current, transactions)...)
	}
	for _, key := range rows {
		s.grantToSession(x, key, transactions[0])
	}
}

// lockedRows returns the rows that a call has read and its transaction has
// locked. A row's xmax is its locker, so this is right under SKIP LOCKED too.
func (s *server) lockedRows(c *call, transactions []string) (keys []string) {
	for _, t := range s.db.tables {
		if !slices.ContainsFunc(c.reads, func(read rowReport) bool { return read.table == t }) {
			continue
		}
		for _, found := range s.query("SELECT to_json(t.*) FROM %s t WHERE xmax = ANY ('{%s}'::xid[])", t.Path, strings.Join(transactions, ",")) {
			var locked row
			s.must(json.Unmarshal([]byte(found[0]), &locked))
			if slices.ContainsFunc(c.reads, func(read rowReport) bool { return read.key == t.keyOf(locked) }) {
				keys = append(keys, rowPrefix+t.keyOf(locked))
			}
		}
	}
	return keys
}

// noteWait records that a call waits for a lock.
func (s *server) noteWait(x *session, kind, id string) {
	c := x.current
	if !c.Blocked.Happened() {
		c.Blocked = s.now()
	}
	if kind == "advisory" {
		c.addKey(advisoryPrefix + id)
	} else if len(c.reads) > 0 {
		c.addKey(rowPrefix + c.reads[len(c.reads)-1].key)
	}
}

func (x *session) holds(key string) bool {
	return slices.ContainsFunc(x.locks, func(lock sessionLock) bool { return lock.claim.Key == key })
}

func (s *server) grantToSession(x *session, key, entry string) {
	if x.holds(key) {
		return
	}
	owner := fmt.Sprint("session ", 1+slices.Index(s.sessions, x))
	claim := &evidence.Claim{Key: key, Value: owner, Traits: advisoryTraits, Expires: history.Forever}
	claim.Joined = slices.ContainsFunc(s.sessions, func(other *session) bool { return other.holds(key) })
	x.locks = append(x.locks, sessionLock{claim, entry})
	s.grant(x.current, claim)
}

func (s *server) grant(c *call, claim *evidence.Claim) {
	claim.Request, claim.Refresh, claim.Conditional = c.Request, c.Request, true
	c.addEffect(evidence.Effect{Kind: evidence.Grant, Key: claim.Key, Claim: claim, TTL: claim.TTL})
	if !strings.HasPrefix(claim.Key, advisoryPrefix) {
		return
	}
	s.advisory = append(s.advisory, claim)
	if !slices.Contains(s.lockKeys[c.identity], claim.Key) {
		s.lockKeys[c.identity] = append(s.lockKeys[c.identity], claim.Key)
	}
}

// remove ends a claim through a call.
func (s *server) remove(c *call, claim *evidence.Claim, why string) {
	claim.Ended, claim.EndedBy = s.now(), c.Request
	c.addEffect(evidence.Effect{Kind: evidence.Remove, Key: claim.Key, Claim: claim, Expires: claim.Expires, Age: claim.Ended.At - claim.Refresh.Executed.At})
	s.node.Record(history.Event{Kind: history.Freed, Why: why, Peer: c.Client, Lock: claim.Key, Value: claim.Value})
}

// lose ends a claim that no call has removed.
func (s *server) lose(claim *evidence.Claim, why string) {
	claim.Ended = s.now()
	s.node.Record(history.Event{Kind: history.Freed, Why: why, Lock: claim.Key, Value: claim.Value})
}

// noteLockAttempt adds the locks that a finished call has looked at or tried in
// vain. The server keeps no trace of those, so the statement has to name them.
func (s *server) noteLockAttempt(c *call) {
	for _, key := range s.namedLeases(c) { // It may have locked a row to look at the lease in it.
		c.touch(key)
	}
	if c.Has(evidence.Grant, evidence.Renew, evidence.Remove) {
		return
	}
	for _, key := range s.namedAdvisoryLocks(c) {
		c.touch(key)
	}
	for _, other := range s.sessions {
		for _, lock := range other.locks {
			key := lock.claim.Key
			if c.tokens.LocksRows() && slices.ContainsFunc(c.reads, func(read rowReport) bool { return rowPrefix+read.key == key }) {
				c.touch(key)
			}
		}
	}
	if c.notOwner {
		c.Misdirected = s.grantedElsewhere(c)
	}
}

// grantedElsewhere returns the lock that a failed unlock was meant for, if its
// client has acquired that on another connection and has not released it.
func (s *server) grantedElsewhere(c *call) *evidence.Claim {
	for _, claim := range slices.Backward(s.advisory) {
		if claim.Client() != c.Client || len(c.Keys) > 0 && !slices.Contains(c.Keys, claim.Key) {
			continue
		}
		if claim.Request.Connected != c.Connected && claim.Request.Received.Happened() && !claim.Surrendered() {
			return claim
		}
		break
	}
	return nil
}

// heldAfterUnlock returns the advisory lock that a session's call has unlocked
// without giving it up, or nil. The server does not show how often a lock is held.
func (s *server) heldAfterUnlock(x *session) *evidence.Claim {
	c := x.current
	unlocked := c.tokens.Has("pg_advisory_unlock", "pg_advisory_unlock_shared") && !c.Failed && !c.notOwner
	if !unlocked || c.Has(evidence.Remove) {
		return nil
	}
	named := s.namedAdvisoryLocks(c)
	var held []*evidence.Claim
	for _, lock := range x.locks {
		if key := lock.claim.Key; slices.Contains(named, key) || len(named) == 0 && strings.HasPrefix(key, advisoryPrefix) {
			held = append(held, lock.claim)
		}
	}
	if len(held) != 1 {
		return nil
	}
	return held[0]
}

// namedAdvisoryLocks returns the locks that the same statement has been granted
// before, or one that calls an advisory lock function with the same arguments.
func (s *server) namedAdvisoryLocks(c *call) (keys []string) {
	arguments := advisoryArguments(c.identity)
	for _, identity := range slices.Sorted(maps.Keys(s.lockKeys)) {
		if identity == c.identity || arguments != "" && arguments == advisoryArguments(identity) {
			keys = append(keys, s.lockKeys[identity]...)
		}
	}
	return keys
}

func advisoryArguments(sql string) string {
	_, function, _ := strings.Cut(strings.ToLower(sql), "_advisory_")
	_, rest, _ := strings.Cut(function, "(")
	arguments, _, _ := strings.Cut(rest, ")")
	return strings.ReplaceAll(arguments, " ", "")
}
