package postgres

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// To the server a lease is an ordinary row, so it is recognized by these names.
var (
	lockName   = regexp.MustCompile(`(?i)(^|[^bc])lock(s|ed)?(_|$|by|at|until)|(^|_)(leases?|leased|leaders?|leadership|mutex|mutexes|claimed)(_|$)`)
	ownerName  = regexp.MustCompile(`(?i)owner|holder|(locked|leased|claimed|held)_?by|^(is_?)?locked$|^(leader|worker|node|instance)(_?id)?$|^(lock|lease)_?token$`)
	expiryName = regexp.MustCompile(`(?i)expir|until|deadline|valid_?to|lease_?end`)
)

// leaseColumns says where the rows of a table keep a lease.
type leaseColumns struct {
	// all holds the columns that are not data. It is empty if there is no lease.
	all    []string
	owners []string
	// expiry is empty if the row does not say when the lease ends.
	expiry string
}

func findLeaseColumns(t *table) (lease leaseColumns) {
	named := false
	for _, column := range t.Columns {
		switch {
		case slices.Contains(t.Key, column):
			continue
		case expiryName.MatchString(column) && (lease.expiry == "" || lockName.MatchString(column)):
			lease.expiry = column
		case ownerName.MatchString(column):
			lease.owners = append(lease.owners, column)
		default:
			continue
		}
		lease.all, named = append(lease.all, column), named || lockName.MatchString(column)
	}
	switch {
	case lockName.MatchString(t.Name):
		lease.all = t.Columns
		if len(lease.owners) == 0 && slices.Contains(t.Columns, "token") {
			lease.owners = []string{"token"}
		}
	case named || len(lease.owners) > 0 && lease.expiry != "":
		for _, column := range t.Columns {
			if strings.Contains(column, "heartbeat") || lockName.MatchString(column) && strings.HasSuffix(column, "_at") {
				lease.all = append(lease.all, column)
			}
		}
	default:
		return leaseColumns{}
	}
	return lease
}

// vacant reports whether a row says that nobody has the lease.
func (l leaseColumns) vacant(r row) bool {
	empty := func(column string) bool { return slices.Contains([]string{"", "null", "false"}, r.text(column)) }
	return r == nil || slices.ContainsFunc(l.owners, empty) || len(l.owners) == 0 && l.expiry != "" && empty(l.expiry)
}

// expiryOf returns the end of a row's lease as Unix time, if the row has one.
func (l leaseColumns) expiryOf(r row) (expiry time.Duration, known bool) {
	text := r.text(l.expiry)
	if text == "-infinity" || text == "0" {
		return 0, true
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05"} {
		if t, err := time.Parse(layout, text); err == nil {
			return max(0, t.Sub(time.Unix(0, 0))), true
		}
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
			if scaled := number * float64(unit); math.Abs(scaled/float64(protocol.Epoch)-1) < 0.5 {
				return time.Duration(scaled), true
			}
		}
	}
	return 0, false
}

// remaining returns the TTL that a change leaves, by the clock that computed the
// expiry, or 0 if it is not known. Over means that the expiry was set to the past.
func (s *server) remaining(ch change) (ttl time.Duration, over bool) {
	lease := ch.table.lease
	expiry, known := lease.expiryOf(ch.New)
	if !known {
		return 0, false
	}
	then, now := ch.wall, s.wall()
	if ch.tokens.Has(lease.expiry) && !ch.tokens.UsesServerClock() && slices.Equal(ch.tokens, ch.call.tokens) {
		then, now = ch.call.written, ch.call.clientClock()
	}
	return max(expiry-now, time.Microsecond), expiry <= then
}

// changeLease reports a committed change as an acquire, a renewal or a release.
func (s *server) changeLease(by *call, ch change) {
	lease, key := ch.table.lease, leasePrefix+ch.key
	if !slices.ContainsFunc(lease.all, ch.sets) {
		return
	}
	now := s.node.World().Now()
	ttl, over := s.remaining(ch)
	owner := ch.New.join(lease.owners)
	newOwner := owner != ch.Old.join(lease.owners)
	oldExpiry, known := lease.expiryOf(ch.Old)
	expired := known && oldExpiry <= s.wall()
	released := lease.vacant(ch.New) || over && (!newOwner || ch.Old == nil && ch.tokens.UsesServerClock())

	if claim := s.leases[key]; claim != nil && !claim.Ended.Happened() {
		own := claim.Client() == by.Client
		claims := slices.ContainsFunc(lease.owners, ch.sets) || len(lease.owners) == 0 && (expired || by.Shape == claim.Request.Shape)
		switch {
		case !released && !newOwner && (!claims || own && !expired):
			s.renew(by, claim, ttl)
			return
		case expired && !(own && released):
			s.lose(claim, history.FreedExpired)
		case released:
			s.remove(by, claim, history.FreedDeleted)
		default:
			s.remove(by, claim, history.FreedOutdated)
		}
	} else if len(lease.owners) > 0 && !slices.ContainsFunc(lease.owners, ch.sets) {
		released = true // It has extended a lease that nobody holds.
	}
	if released {
		by.touch(key)
		return
	}
	claim := &evidence.Claim{Key: key, Value: owner, Traits: leaseRowTraits}
	claim.SetTTL(now, ttl)
	s.leases[key] = claim
	s.grant(by, claim)
}

func (s *server) renew(by *call, claim *evidence.Claim, ttl time.Duration) {
	now := s.node.World().Now()
	by.addEffect(evidence.Effect{Kind: evidence.Renew, Key: claim.Key, Claim: claim, TTL: ttl, Expires: claim.Expires, Age: now - claim.Refresh.Executed.At})
	claim.SetTTL(now, ttl)
	if claim.Client() == by.Client {
		claim.Refresh = by.Request
	} else {
		s.node.Record(history.Event{Kind: history.Prolonged, Peer: by.Client, Lock: claim.Key, Value: claim.Value})
	}
}

// namedLeases returns the leases that a call has read, or whose table and key it names.
func (s *server) namedLeases(c *call) (keys []string) {
	for _, t := range s.db.tables {
		namesColumn := c.tokens.Has(t.lease.all...)
		if !namesColumn && len(t.lease.all) < len(t.Columns) || c.changedRows {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(s.leases)) {
			path, _, _ := strings.Cut(strings.TrimPrefix(key, leasePrefix), "/")
			read := slices.ContainsFunc(c.reads, func(read rowReport) bool { return leasePrefix+read.key == key })
			if path == t.Path && (read || c.names(t, key)) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}
