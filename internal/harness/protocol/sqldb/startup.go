package sqldb

import (
	"cmp"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/simulator/database"
)

// A program that rebuilds its tables whenever it starts would wipe those of the other copies. So it does that once, in a
// building run, which records the answers. Later runs begin with the result, and each copy's start-up only gets those answers.
// They are the same bytes, so that the process need not boot again.

// record adds a turn of a session's current call to the statements of a building run.
func (s *Server) record(x *Session, delivered bool, turn Turn) {
	c := x.current
	if c.statement == nil {
		c.statement = &database.Statement{Sent: c.Sent.Seq}
		s.machine.Built.Statements = append(s.machine.Built.Statements, c.statement)
	}
	r := c.statement
	if delivered || len(r.Output) == 0 {
		r.Output = append(r.Output, nil)
	}
	r.Output[len(r.Output)-1] = append(r.Output[len(r.Output)-1], turn.Output...)
	r.Shape, r.Kind, r.Reply, r.InTransaction = c.Shape, c.kind(), c.Reply, x.InTransaction
	r.Table = changedTable(c.Tokens)
	r.FetchesID = r.Kind == database.Query && c.Tokens.Has("currval", "lastval", "last_insert_id", "@@identity")
	// Copies that draw IDs from a table must not all get the same ones.
	if x.lockedRows && r.Kind < database.Truncate {
		r.Kind = database.Lock
	}
	x.lockedRows = x.InTransaction && (x.lockedRows || c.Tokens.LocksRows())
}

// playBack gives a call its recorded answer, if it is a part of its process's start-up or tears down what that has built.
func (s *Server) playBack(c *Call) {
	if c.Played != nil || c.Rejected || len(s.startUp) == 0 || c.Hold != nil && c.Hold.Includes(c.Caller) {
		return
	}
	remaining, known := s.unplayed[c.client]
	if !known {
		remaining = slices.DeleteFunc(slices.Clone(s.startUp), func(r *database.Statement) bool { return r.AtExit })
	}
	// A copy may skip a part of the start-up. Its work must not be taken for that part.
	if c.Hold != nil || slices.ContainsFunc(s.log.Exchanges, func(x *evidence.Exchange) bool { return x.Client == c.Client }) {
		remaining = nil
	}
	next := slices.IndexFunc(remaining, func(r *database.Statement) bool { return r.Shape == c.Shape })
	teardown := slices.IndexFunc(s.startUp, func(r *database.Statement) bool { return r.Shape == c.Shape && r.Kind == database.Drop })
	switch {
	case next >= 0 && next == len(remaining)-1:
		c.Played, remaining = remaining[next], nil
	case next >= 0:
		c.Played = remaining[next]
		remaining = slices.Delete(remaining, next, next+1)
	case teardown >= 0:
		c.Played = s.startUp[teardown]
	}
	s.unplayed[c.client] = remaining
}

// playedOutput returns what takes the place of the server's output in a turn of a call that is played back.
func (c *Call) playedOutput(ready bool) []byte {
	parts := c.Played.Output[min(c.playedParts, len(c.Played.Output)):]
	if !ready {
		parts = parts[:max(0, min(1, len(parts)-1))]
	}
	c.playedParts += len(parts)
	c.Reply = cmp.Or(c.Played.Reply, c.Reply)
	return slices.Concat(parts...)
}

func (s *Server) loadStartUp() (err error) {
	s.unplayed = map[protocol.Client][]*database.Statement{}
	s.startUp, err = database.ParseStartUp(s.StartUp)
	return err
}
