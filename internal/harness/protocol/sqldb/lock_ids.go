package sqldb

import (
	"regexp"
	"slices"
	"strconv"

	"locksim/internal/harness/evidence"
)

// An insert draws its ID before it has the unique key. So the IDs of a lock's rows need not rise from one holder to the next.
// This file finds the programs that take them for fencing tokens, and those that take the ID of a connection for an owner.

// noteLockRowID is for a committed change. A token from a counter may equal that ID in a short run, and is then named too.
func (s *Server) noteLockRowID(ch change) {
	c, lease := ch.call, s.layoutOf(ch.call, ch.table)
	if ch.Old != nil || lease == nil || !c.client.IsLock(lease.keyOf(ch.Report)) {
		return
	}
	if s.writes.lockRowIDs == nil {
		s.writes.lockRowIDs = map[string]string{}
	}
	for _, column := range filter(ch.table.Columns, ch.drawsID) {
		s.writes.lockRowIDs[c.Client], c.DrawsID = ch.New.text(column), true
	}
}

// fencesByRowID finds a holder's update that stores that ID in a column which it compares by size.
func (c *Call) fencesByRowID(t *tableWrites) bool {
	id, isKnown := c.server.writes.lockRowIDs[c.Client]
	return isKnown && c.Hold != nil && c.hasChanged(t, func(ch change) bool {
		return ch.Old != nil && slices.ContainsFunc(t.Columns, func(column string) bool {
			isAssigned, isComputed := ch.Tokens.Assigns(column)
			return isAssigned && !isComputed && ch.New.text(column) == id && ch.Tokens.Orders(column)
		})
	})
}

// sentRowIDAsFence returns the requests to other servers with which the holder that the call releases has checked or stored that ID.
func (c *Call) sentRowIDAsFence() []*evidence.Request {
	id, isKnown := c.server.writes.lockRowIDs[c.Client]
	i := slices.IndexFunc(c.Effects, func(e evidence.Effect) bool { return e.Kind == evidence.Remove && e.Claim.Client() == c.Client })
	if !isKnown || i < 0 {
		return nil
	}
	stores := func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Conditional && e.Value == id }
	return slices.DeleteFunc(c.server.sentElsewhereSince(c.Effects[i].Claim.Request), func(q *evidence.Request) bool {
		return strconv.FormatInt(q.Fence, 10) != id && !slices.ContainsFunc(q.Effects, stores)
	})
}

var digits = regexp.MustCompile(`\d+`)

// storesConnectionID finds a change that stores the ID which the server has told one of its client's connections at the login.
func (c *Call) storesConnectionID(t *tableWrites) bool {
	isID := func(text string) bool {
		id, err := strconv.Atoi(text)
		return err == nil && id >= firstID(c.Client) && id < firstID(c.Client)+c.server.dialed[c.Client]
	}
	return c.hasChanged(t, func(ch change) bool {
		return slices.ContainsFunc(t.Columns, func(column string) bool {
			text := ch.New.text(column)
			return text != ch.Old.text(column) && slices.ContainsFunc(digits.FindAllString(text, -1), isID)
		})
	})
}
