package zookeeper

import (
	"path"
	"regexp"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
)

// This file is about the programs that put nodes in order by something other than their sequence numbers.

// unsortedQueues is the option with which no listing of several sequential nodes begins with the oldest. A real one does so for
// some numbers and not for others, and a run has only the first few.
const unsortedQueues = "zookeeper-unsorted-queues"

var sequenceNumber = regexp.MustCompile(`0\d{9}$`)

func (c *conn) listing(op operation, z znode) []string {
	names := z.listing()
	if len(names) > 1 && names[0] == z.children[0] && sequenceNumber.MatchString(names[0]) && c.unsortsQueues {
		slices.Reverse(names)
	}
	if c.leavesOrderOpen(op) && c.Client.Option(protocol.ReverseRows) {
		slices.Reverse(names)
	}
	return names
}

// leavesOrderOpen reports whether an operation lists data. The queue of a lock has several nodes only under contention,
// where unsortedQueues applies.
func (c *conn) leavesOrderOpen(op operation) bool {
	return op.code.lists() && c.Client.Role() == protocol.Subject && !c.Client.IsLock(op.path)
}

// checkOrder is for an executed operation.
func (c *conn) checkOrder(r *evidence.Request, t tree, op operation, changes []change) {
	if c.Client.Role() != protocol.Subject {
		return
	}
	if c.leavesOrderOpen(op) {
		r.Unsorted, r.Found = true, len(t[op.path].children)
		r.Lists = r.Found > 1
	}
	r.Numbered = slices.ContainsFunc(changes, func(made change) bool { return made.kind == created && made.by.isSequential() })
	v := c.view()
	switch z, exists := t[op.path]; {
	case !exists:
	case op.code.lists():
		v.listed[op.path] = true
		for _, child := range z.children {
			behaviours.CheckIf(c.NoteListed(path.Join(op.path, child)), c.everywhere(), numberedNodes)
		}
	case (op.code == opGetData || op.code == opExists) && v.listed[op.parent()]:
		c.NoteIndex(op.path, z.czxid)
		c.NoteIndex(op.path, z.mzxid)
		v.times[z.ctime], v.times[z.mtime] = true, true
		behaviours.CheckIf(!op.watch && c.comparesTickets(op.path), c.everywhere(), timeAsOrder)
	}
	exists := func(name string) bool { return t[name].czxid != 0 }
	isNodeTime := func(n int64) bool { return n != 0 && v.times[n] }
	for _, made := range changes {
		value := string(made.by.data)
		behaviours.CheckIf(c.HasSharedIndex(value), c.use(r), sharedCursor)
		behaviours.CheckIf(slices.ContainsFunc(numbersIn(value), isNodeTime), c.use(r), timeAsOrder)
		c.ensemble.checkStamps(c.use(r), []string{value})
		c.ensemble.ids.checkEnds(c.use(r), []string{made.by.path, value})
		if made.kind == created && !made.by.isSequential() {
			behaviours.CheckIf(c.NoteCreated(made.path, exists), c.everywhere(), numberedNodes)
			c.CheckNewKey(service, made.path)
		}
	}
}

// comparesTickets notes a read of a node, and reports whether a waiter has now read both its own and a rival's. To go by their
// sequence numbers, it needs only the listing.
func (c *conn) comparesTickets(name string) bool {
	own, read := c.ensemble.stakeOf(c.session), c.ensemble.find(name)
	if own == nil || read == nil || own.claim != nil || read.key != own.key {
		return false
	}
	own.readOwn, own.readRival = own.readOwn || read == own, own.readRival || read.session != own.session
	return own.readOwn && own.readRival
}
