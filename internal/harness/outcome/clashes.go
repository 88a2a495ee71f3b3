package outcome

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/walltime"
)

// clash is a change of a compensation in a cell that a rival has changed meanwhile. It replaces that change without a look at it,
// or gives back the same amount again.
type clash struct {
	own, rivals *change
	column      string
	isRepeat    bool
}

// in returns the changes that the same code makes in a serial run.
func (e clash) in(r reference) []*change {
	return keep(r.counterparts[e.own.operation].changes, func(x *change) bool { return x.request.Signature() == e.own.request.Signature() })
}

func (t *Trace) clashesOf(k compensation) (all []clash) {
	for _, own := range k.changes {
		for _, rivals := range t.ownChanges() {
			at := rivals.request.Visible()
			isBetween := rivals.operation != k.operation && k.operation.firstStep() < at.Seq && at.Before(own.request.Visible())
			if !isBetween || rivals.Key != own.Key || t.spec.caches[own.place] {
				continue
			}
			for _, column := range t.spec.masks.replacedColumns(own.Change, rivals.Change, at.At) {
				e := clash{own: own, rivals: rivals, column: column}
				e.isRepeat = t.spec.masks.repeatsRefund(e)
				if e.isRepeat || !t.heeds(e) {
					all = append(all, e)
				}
			}
		}
	}
	return all
}

// replacedColumns returns the columns in which a change replaces an earlier one of its key. Any other record has the column "".
func (m *masks) replacedColumns(later, earlier evidence.Change, at time.Duration) (columns []string) {
	switch {
	case earlier.Old != nil && earlier.New != nil && *earlier.Old == *earlier.New: // It has left nothing that could be lost.
	case later.Kind == evidence.Item:
		if later.Old != nil && earlier.New != nil && *later.Old == *earlier.New {
			return []string{""}
		}
	case later.Member != earlier.Member && (later.Member != "" || later.New != nil):
	case later.Kind == evidence.Value || later.New == nil:
		return []string{""}
	case later.Old != nil:
		for _, changed := range m.cellsOf(later) {
			if slices.Contains(m.cellsOf(earlier), changed) {
				columns = append(columns, changed.part)
			}
		}
		for _, p := range m.volatileParts(later, earlier.Old, earlier.New, later.New) {
			if p.texts[0] != p.texts[1] && p.texts[1] != p.texts[2] && !walltime.IsStamp(p.texts[1], at) {
				columns = append(columns, p.field)
			}
		}
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// repeatsRefund reports whether the compensation and the rival each add to a number just what the former's operation has taken.
func (m *masks) repeatsRefund(e clash) bool {
	amount := func(c *change) *big.Rat {
		before, wasNumber := new(big.Rat).SetString(fieldsOf(m.valueOf(c.Change, c.Old))[e.column])
		after, isNumber := new(big.Rat).SetString(fieldsOf(m.valueOf(c.Change, c.New))[e.column])
		if !wasNumber || !isNumber || c.Kind == evidence.Item || c.Key != e.own.Key || c.Member != e.own.Member {
			return new(big.Rat)
		}
		return after.Sub(after, before)
	}
	refund := amount(e.own)
	isDebit := func(c *change) bool { return new(big.Rat).Neg(amount(c)).Cmp(refund) == 0 }
	return refund.Sign() != 0 && amount(e.rivals).Cmp(refund) == 0 && slices.ContainsFunc(e.own.operation.changes, isDebit) &&
		!slices.ContainsFunc(e.rivals.operation.changes, isDebit)
}

// heeds reports whether the server or the compensation has looked at the rival's change after all.
func (t *Trace) heeds(e clash) bool {
	write := e.own.request
	isChecked := func(x evidence.Effect) bool {
		isOnCell := x.Kind == evidence.Write && x.Key == e.own.Key && (e.column == "" || x.Field == "" || x.Field == e.column)
		return isOnCell && (x.Conditional || x.Relative && e.own.Kind != evidence.Item)
	}
	return slices.ContainsFunc(write.Effects, isChecked) || slices.ContainsFunc(e.own.operation.Requests, func(q *evidence.Request) bool {
		isOwnKey := func(key string) bool { return key == e.own.Key }
		return q.HasOn(isOwnKey, evidence.Read) && e.rivals.request.Visible().Before(readsFrom(q)) && q.Received.Before(write.Sent)
	})
}

// compareClashes looks for a clash that leaves its cell as no serial order with the same error does.
func (c *comparison) compareClashes() (Comparison, bool) {
	for _, k := range c.compensations(c.disturbed) {
		if k.failed.UsesLock(c.spec.Locks.Match) && len(k.operation.holds) == 0 { // It works without its lock, which is judged as such.
			continue
		}
		for _, e := range c.clashesOf(k) {
			// If no serial run has the write, a lost race has led to it, and not the error alone.
			if references := c.referencesAgainst(e); slices.ContainsFunc(references, func(r reference) bool { return len(e.in(r)) > 0 }) {
				c.references = references
				found := Comparison{Result: Different, Conflict: c.conflictOf(k, e)}
				c.describe(&found)
				found.Places = []string{e.own.place}
				found.attribute(k, e)
				return found, true
			}
		}
	}
	return Comparison{}, false
}

// attribute puts a difference down to a clash, unless the handler has an ordinary race of its own.
func (found *Comparison) attribute(k compensation, e clash) {
	if e.isRepeat || !k.failed.Sent.Before(found.Conflict.Check.Request.Sent) {
		found.Failed, found.Refunds, found.Extra, found.Surplus = k.failed, e.isRepeat, nil, nil
	}
}

// recognizeClash attributes a difference that some other fault than one error has brought out, so that a bug has one name.
func (c *comparison) recognizeClash(found *Comparison) {
	for _, k := range c.compensations(c.disturbed) {
		for _, e := range c.clashesOf(k) {
			if k.undoes() && found.Result == Different && found.Conflict != nil && found.Conflict.Act.Request == e.own.request {
				found.attribute(k, e)
			}
		}
	}
}

// referencesAgainst returns a run for each order of the operations up to a clash, or none if one of them may account for it.
func (c *comparison) referencesAgainst(e clash) (references []reference) {
	hasBegun := func(o *Operation) bool { return o.firstStep() < e.own.request.Executed.Seq }
	observed := keep(c.ownChanges(), func(x *change) bool { return hasBegun(x.operation) })
	first := observed[slices.IndexFunc(observed, func(x *change) bool { return x.Key == e.own.Key && x.Member == e.own.Member })]
	content := func(changes []*change, record *change) string {
		changes = keep(changes, func(x *change) bool { return x.Key == record.Key && x.Member == record.Member })
		if record.Kind == evidence.Item {
			return fmt.Sprint(c.spec.state(changes))
		}
		last := evidence.Change{Kind: first.Kind, Key: first.Key, Member: first.Member, New: first.Old}
		if len(changes) > 0 {
			last = changes[len(changes)-1].Change
		}
		return fmt.Sprint(last.New == nil, c.spec.masks.columnsOf(last)[e.column], c.spec.masks.leavesHiddenWork(e, first.Old, last.New))
	}
	for _, order := range c.orders(c.spec.isRefused) {
		order = keep(order, hasBegun)
		isKnown := slices.ContainsFunc(references, func(r reference) bool { return slices.Equal(r.order, order) })
		if isKnown || !slices.Contains(order, e.own.operation) {
			continue
		}
		r, usable := c.run(order, WithError, func(*Operation) bool { return false })
		if !usable {
			return nil
		}
		counterparts := slices.Collect(maps.Values(r.counterparts))
		changes := keep(r.changes, func(x *change) bool { return slices.Contains(counterparts, x.operation) })
		records := []*change{e.own}
		if first.Old == nil && first.operation == e.own.operation { // Its own new record may have another ID in another order.
			records = append(records, e.in(r)...)
		}
		if slices.ContainsFunc(records, func(x *change) bool { return content(changes, x) == content(observed, e.own) }) {
			return nil
		}
		references = append(references, r)
	}
	return references
}

// leavesHiddenWork reports whether the last version of a record differs from the first in a volatile field that the rival of a
// clash works on.
func (m *masks) leavesHiddenWork(e clash, first, last *string) bool {
	return slices.ContainsFunc(m.volatileParts(e.own.Change, first, last), func(p part) bool {
		return p.texts[0] != p.texts[1] && (e.column == "" || p.field == e.column) &&
			slices.ContainsFunc(m.hiddenWork(e.rivals), func(work part) bool { return work.field == p.field && !work.isBinary })
	})
}

// conflictOf returns a clash with the last access of its operation to the key before the rival's, or else with the failed request.
func (c *comparison) conflictOf(k compensation, e clash) *Conflict {
	x := c.ConflictOf(LostUpdate{Write: Write{evidence.Effect{Key: e.own.Key}, e.own.request}, Read: k.failed, Missed: e.rivals.request})
	for _, a := range c.accesses() {
		if a.Operation == k.operation && a.Key == e.own.Key && a.to.Before(e.rivals.request.Visible()) && x.Check.to.Seq <= a.to.Seq {
			x.Check = a
		}
	}
	return x
}
