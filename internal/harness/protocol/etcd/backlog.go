package etcd

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
)

// This file finds the work on a range that is right only while that has as few keys as in a run.

type page struct {
	client string
	span
}

func (s *stream) checkBacklog(r *evidence.Request, t transaction, o outcome) {
	c := s.conn
	if c.Client.Role() != protocol.Subject {
		return
	}
	var named []string
	for _, condition := range t.conditions {
		named = append(named, condition.key)
	}
	for _, op := range s.operations {
		named = append(named, op.key)
	}
	behaviours.CheckIf(c.CoversListing(named), s.useBy(r), growingBatch)
	for _, found := range o.results {
		switch {
		case found.end == "" || found.countOnly:
		case found.kind == opDelete:
			isPaged := slices.Contains(c.cluster.pages, page{r.Client, found.span})
			behaviours.CheckIf(isPaged && !found.wantPrevious, s.useBy(r), unreadKeys)
		default:
			s.noteRange(r, found)
		}
	}
}

func (s *stream) noteRange(r *evidence.Request, found result) {
	c, read := s.conn, page{r.Client, found.span}
	c.cluster.pages = slices.DeleteFunc(c.cluster.pages, func(p page) bool { return p == read })
	if found.limit > 1 { // A single key shows whether there are any.
		c.cluster.pages = append(c.cluster.pages, read)
	}
	var keys []string
	for _, kv := range found.kvs {
		keys = append(keys, kv.key)
		behaviours.CheckIf(found.sortBy == byValue && declared.UnpaddedNumber.MatchString(kv.value), s.useBy(r), textOrder)
	}
	if found.limit <= 0 || found.limit > maxTxnOps {
		c.NoteListing(found.key, keys)
	}
}
