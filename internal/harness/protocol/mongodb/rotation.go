package mongodb

import (
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/dialect"
	"locksim/internal/harness/protocol/mongodb/document"
)

// Updates take turns here. On a real server two at once both find the first document of their sort or index. The one that loses the
// write conflict checks only that it still matches the filter, and not that it is still the first (SERVER-86250).

// checkRotation reports an update of one document that leaves it in the result of its query, but further back.
func (d *driver) checkRotation(c *collection, s dialect.Statement, before bson.D) error {
	q, hold := scan{filter: s.Filter, options: s.Options}, d.Current().Hold
	isAlone := hold != nil && !hold.Shared || d.execution.inTransaction || c.uniqueKeyIn(dialect.Equalities(s.Filter)) != nil
	orders := q.ordersIn(c)
	if s.Verb != dialect.Update || s.Multi || len(orders) == 0 || isAlone {
		return nil
	}
	now, err := d.current(c, []bson.D{before})
	if err != nil || now[0] == nil {
		return err
	}
	after := now[0]
	hasChanged := func(e bson.E) bool { return differIn([]string{e.Key}, before, after) }
	movesBack := func(order bson.D) bool {
		return slices.ContainsFunc(order, hasChanged) && !d.sortsAhead(c, q, order, after, before)
	}
	if !slices.ContainsFunc(orders, movesBack) || !d.stillFinds(c, q, after) {
		return nil
	}
	if len(q.sort()) == 0 { // Most such filters are meant for one document, although no unique index says so.
		found, err := d.find(c, q.filter, document.With(q.options, "limit", 2))
		if err != nil || len(found) < 2 {
			return err
		}
	}
	behaviours.Check(d.use(), rotatedDocument)
	return nil
}

// ordersIn returns the sort of a query, or else the keys of the indexes that it may scan.
func (q scan) ordersIn(c *collection) (orders []bson.D) {
	if len(q.sort()) > 0 {
		return []bson.D{q.sort()}
	}
	used := map[string]bool{}
	document.Walk(q.filter, func(name string, _ any) { used[name] = true })
	for _, index := range c.indexes {
		if used[pathsOf(index)[0]] || document.Has(q.options, "hint") {
			orders = append(orders, document.Get[bson.D](index, "key"))
		}
	}
	return orders
}

// sortsAhead reports whether one document surely comes before another in an order.
func (d *driver) sortsAhead(c *collection, q scan, order, doc, other bson.D) bool {
	sorted, err := d.aggregateOver(c, q, document.Of("$sort", order), other, doc)
	return err == nil && len(sorted) > 0 && document.Text(sorted[0]) == document.Text(doc)
}
