package sqldb

import (
	"slices"
	"strconv"

	"locksim/internal/harness/evidence"
)

// This file finds the numbers that leave a transaction before its commit. Only that makes their draw durable.

// sentElsewhere returns what the call's client has sent to other services since.
func (c *Call) sentElsewhere() []*evidence.Request { return c.server.sentElsewhereSince(c.Request) }

func (s *Server) sentElsewhereSince(r *evidence.Request) (sent []*evidence.Request) {
	for _, q := range slices.Backward(s.log.Requests) {
		if q == r {
			break
		}
		if q.Client == r.Client && q.Service != r.Service {
			sent = append(sent, q)
		}
	}
	return sent
}

func (c *Call) leaksNextval() bool {
	if c.LeavesTransactionOpen {
		return false
	}
	i := slices.IndexFunc(c.transaction, func(draw *Call) bool { return draw != c && draw.Tokens.Has("nextval") })
	return i >= 0 && len(c.transaction[i].sentElsewhere()) > 0
}

// leaksID looks for the value, since most inserts draw an ID that their program ignores.
func (c *Call) leaksID() bool {
	return slices.ContainsFunc(c.commits, func(ch change) bool {
		return ch.call != c && !ch.Tokens.Has("nextval") && slices.ContainsFunc(filter(ch.table.Serials, ch.drawsID), func(column string) bool {
			return slices.ContainsFunc(ch.call.sentElsewhere(), func(q *evidence.Request) bool { return c.carries(q, ch.New.text(column)) })
		})
	})
}

func (c *Call) carries(q *evidence.Request, id string) bool {
	isIn := func(text string) bool { return slices.Contains(wordsOf(text), id) }
	stores := func(e evidence.Effect) bool { return e.Kind == evidence.Write && isIn(e.Value) }
	return !q.Handshake && !slices.ContainsFunc(q.Keys, c.client.IsLock) &&
		(isIn(q.Text) || strconv.FormatInt(q.Fence, 10) == id || slices.ContainsFunc(q.Effects, stores))
}
