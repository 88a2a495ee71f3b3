package outcome

import (
	"slices"

	"locksim/internal/harness/evidence"
)

// preparedRecords returns the set of the records that the set-up or the preludes of some runs create. A repeat may give them other keys.
func preparedRecords(pairs []Pair) map[string]bool {
	created := map[string]bool{}
	for _, pair := range pairs {
		for key := range creatorsAmong(slices.Concat(pair.First.SetupRequests, pair.First.PreludeRequests)) {
			created[key] = true
		}
	}
	return created
}

// creatorsAmong returns the client that has inserted each row, by its key.
func creatorsAmong(requests []*evidence.Request) map[string]string {
	creators := map[string]string{}
	for _, q := range requests {
		for _, c := range q.Changes {
			if c.Old == nil && c.Kind == evidence.Row {
				creators[c.Key] = q.Client
			}
		}
	}
	return creators
}

// findsItsRecordsIn reports whether the rows from preludes that a run changes have the same keys in another. Generated ones depend on
// when each caller has come, which a fault can change.
func (t *Trace) findsItsRecordsIn(serial *evidence.Log) bool {
	own, others := creatorsAmong(t.log.PreludeRequests), creatorsAmong(serial.PreludeRequests)
	return len(serial.Processes) == 0 || !slices.ContainsFunc(t.changes, func(c *change) bool {
		return c.Old != nil && c.Key != c.place && own[c.Key] != "" && own[c.Key] != others[c.Key] && t.spec.Protects(c.place)
	})
}
