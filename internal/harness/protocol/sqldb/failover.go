package sqldb

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"locksim/history"
	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// ErrCannotUndo means that the reports of some changes do not tell how the rows were before.
var ErrCannotUndo = errors.New("a failover that loses a change which cannot be undone")

// ErrRowDiffers is one reason for that.
var ErrRowDiffers = errors.New("a row is not as it was reported")

// Undo is a committed change that a standby has not got.
type Undo struct {
	Table    *Table
	Old, New Row
}

// JSON returns the row as it was reported. Marshalling would change the spaces within a value.
func (r Row) JSON() string {
	var pairs []string
	for _, column := range slices.Sorted(maps.Keys(r)) {
		pairs = append(pairs, `"`+strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(column)+`":`+string(r[column]))
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

// HasStandby reports whether the run can have a failover.
func (x *Session) HasStandby() bool { return x.server.Standby }

// Now returns the true time.
func (x *Session) Now() time.Duration { return x.server.node.World().Now() }

// FailOver implements [database.Engine].
func (s *Server) FailOver(standby *sim.Server, replicated time.Duration) (lostCommits int) {
	s.endSessions(false, func(claim *evidence.Claim) { s.loseAt(standby, claim, history.FreedFailover) })
	first := len(s.changes)
	// The set-up stands for what was done long ago.
	for first > 0 && s.changes[first-1].at > replicated && !slices.Contains(s.log.SetupRequests, s.changes[first-1].by.Request) {
		first--
	}
	lost, now := s.changes[first:], s.now()
	var undos []Undo
	commits := map[*evidence.Request]*Call{}
	for _, ch := range slices.Backward(lost) {
		undos = append(undos, Undo{ch.table, ch.Old, ch.New})
		ch.call.Undone, ch.by.Undone, commits[ch.by.Request] = now, now, ch.by
	}
	for _, q := range s.log.Requests {
		if q.Server == s.product.Name && q.Token.Value != "" && q.Executed.At > replicated {
			q.Undone = cmp.Or(q.Undone, now)
		}
	}
	if err := s.db.Rewind(undos, replicated); errors.Is(err, ErrCannotUndo) {
		s.log.AddUnsupported(err.Error())
	} else {
		s.must(err)
	}
	for _, key := range slices.Sorted(maps.Keys(s.leases)) {
		switch claim := s.leases[key]; {
		case commits[claim.Request] == nil || claim.Ended.Happened():
		case commits[claim.Request].client.IsLock(key):
			s.loseAt(standby, claim, history.FreedFailover)
		default: // It is data that only looks like a lease, and has no place in the timeline.
			claim.Ended = now
		}
	}
	s.changes = s.changes[:first]
	return len(commits)
}

// tokenOf returns the number that an acquire has advanced in its row, or zero.
func (l *layout) tokenOf(ch change) evidence.Token {
	for _, column := range ch.table.Columns {
		value, err := strconv.ParseInt(string(ch.New[column]), 10, 64)
		if err != nil || ch.New.hasTime(column) || slices.Contains(ch.table.Key, column) || slices.Contains(l.Key, column) {
			continue
		}
		_, computed := ch.Tokens.Assigns(column)
		old, err := strconv.ParseInt(string(ch.Old[column]), 10, 64)
		// A flag also rises, but it is lowered again.
		risesForGood := err == nil && old < value && len(l.Free[column]) == 0
		if computed || risesForGood {
			return evidence.Token{Counter: ch.key + "." + column, Value: ch.New.text(column)}
		}
	}
	return evidence.Token{}
}
