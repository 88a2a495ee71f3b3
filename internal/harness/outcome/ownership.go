package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// OwnUse is a check and a later change of one operation, on data that no other caller has touched.
type OwnUse struct {
	// Key is that of the changed record. For a search and an insert it is that of another row which only this caller reads, or "".
	Key, Place string
	Read       *evidence.Request
	// isNew means that an earlier operation of the run has created that record.
	isNew bool
	// search is the reply to a search, or zero.
	search reply
}

// OwnUses returns those of some operations on which a race would matter.
func (t *Trace) OwnUses(operations []*Operation) (uses []OwnUse) {
	for _, o := range operations {
		for _, c := range o.changes {
			matters := t.spec.Protects(c.place) || t.spec.masks.unsteady[c.place]
			if !matters || t.spec.masks.isStamp(c.Change) || t.isShared(c) {
				continue
			}
			if use, isChecked := t.ownUseOf(c); isChecked {
				uses = append(uses, use)
			}
		}
	}
	return uses
}

func (t *Trace) ownUseOf(c *change) (_ OwnUse, isChecked bool) {
	o, use := c.operation, OwnUse{Key: c.Key, Place: c.place}
	creates := func(x *change) bool { return x.Key == use.Key && x.Old == nil && x.operation != nil }
	inserts := c.Old == nil
	checks := keep(o.Requests, func(q *evidence.Request) bool {
		return q.Sent.Before(c.request.Sent) && (touches(q, c.Key) || inserts && slices.Contains(q.Scans, c.place))
	})
	if len(checks) == 0 || !inserts && slices.ContainsFunc(o.changes, creates) {
		return use, false
	}
	use.Read = checks[0]
	if inserts {
		use.Key, use.search = t.ownRowBefore(c), replyTo(use.Read)
	}
	use.isNew = slices.ContainsFunc(t.changes, creates)
	return use, true
}

// ownRowBefore returns the key of a row that the operation of a change has read before it and no other caller uses, or "".
func (t *Trace) ownRowBefore(c *change) string {
	for _, q := range c.operation.Requests {
		for _, e := range q.Effects {
			readsRow := e.Kind == evidence.Read && q.Found > 0 && len(q.Scans) > 0 && !q.IsTable(e.Key)
			if readsRow && q.Sent.Before(c.request.Sent) && !t.isUsedBeside(c.operation, e.Key) {
				return e.Key
			}
		}
	}
	return ""
}

// Repeats reports whether it is another run's use, so that what differs between the runs has had no influence.
func (u OwnUse) Repeats(other OwnUse) bool {
	return u.Read.Signature() == other.Read.Signature() && u.search == other.search && (u.Key == other.Key || u.isNew || u.search != reply{})
}

// SharesRecord reports whether any caller touches one that another changes.
func (t *Trace) SharesRecord() bool { return slices.ContainsFunc(t.changes, t.isShared) }

func (t *Trace) isShared(c *change) bool {
	return c.operation != nil && t.isUsedBeside(c.operation, c.Key)
}

func (t *Trace) isUsedBeside(own *Operation, key string) bool {
	return slices.ContainsFunc(t.Operations, func(o *Operation) bool {
		return !o.hasCallerOf(own) && slices.ContainsFunc(o.Requests, func(q *evidence.Request) bool { return touches(q, key) })
	})
}

func touches(q *evidence.Request, key string) bool {
	return slices.ContainsFunc(q.Effects, func(e evidence.Effect) bool { return e.Key == key })
}

// ChecksOf returns the reads of some operations that see protected data which some writers change, and do not lock it. A read after
// all of its own operation's writes have taken effect decides none of those.
func (t *Trace) ChecksOf(operations, writers []*Operation) (checks []*evidence.Request) {
	writes := keep(t.accesses(), func(a Access) bool { return a.Writes && slices.Contains(writers, a.Operation) })
	for _, a := range keep(t.accesses(), func(a Access) bool { return slices.Contains(operations, a.Operation) }) {
		q := a.Request
		decides := func(write Access) bool {
			return write.Operation != a.Operation || q.Sent.Before(write.Request.Visible())
		}
		isInWrite := t.spec.mayBeCheck(a) && !a.isAtomic() && (q.Compound || len(q.Seams) > 0)
		if (t.spec.isCheck(a) || isInWrite) && slices.ContainsFunc(writes, a.sees) && slices.ContainsFunc(writes, decides) {
			checks = append(checks, q)
		}
	}
	return slices.Compact(checks)
}
