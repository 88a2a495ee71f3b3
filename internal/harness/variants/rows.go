package variants

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
)

// withReversedRows finds the operations whose effect depends on the order of a query without ORDER BY, or of another
// listing that the server does not sort.
//
// A new table returns its rows as they were written. An old one in PostgreSQL reuses the space of dead rows, and a large one is
// read along another index. ZooKeeper lists children by their hashes, which ascend for the first few of a series of names.
func withReversedRows(x *runner.Runner, found discover.Result) (gaps []runner.Gap) {
	tried := map[string]bool{}
	for _, p := range slices.Concat(found.Faulted(), found.Interleaved()) {
		for _, o := range p.Operations {
			isNew := false
			for _, q := range o.Alone.Requests {
				if q.Unsorted && !tried[q.Signature()] && len(p.Baseline.Spec.Writes(o.Alone.Log)) > 0 {
					tried[q.Signature()], isNew = true, true
				}
			}
			if isNew {
				gaps = append(gaps, dependsOnRowOrder(x, p, o)...)
			}
		}
	}
	return gaps
}

// dependsOnRowOrder does an operation three times in series, so that the last can find two rows in a table that was empty.
func dependsOnRowOrder(x *runner.Runner, p *discover.Profile, o discover.Operation) []runner.Gap {
	c := p.Series.Case(slices.Concat(o.StepsOn(0), o.StepsOn(1), o.StepsOn(2)), p.Series.Slot)
	usual := p.Series.Run(x, c)
	i := slices.IndexFunc(usual.Requests, func(q *evidence.Request) bool { return q.Unsorted && max(q.Found, len(q.Changes)) > 1 })
	if i < 0 {
		return nil
	}
	target := p.Target
	target.Program.Protocol = append(slices.Clip(target.Program.Protocol), protocol.ReverseRows)
	reversed := x.Simulate(&target, c, runner.MaxEvents)
	gap := runner.Gap{
		What: "another order of the rows of a query without ORDER BY", Output: []string{usual.Requests[i].Text},
		Reason: "in reverse order they leave other data, and an update or another query plan can reorder them; sort them",
		Faults: []string{experiment.Contention.Test.ID}, Assumption: "the order of unsorted rows does no harm",
	}
	if usual.Requests[i].ToConsensusGroup() {
		gap.What, gap.Assumption = "another order of the children of a node", "the order of unsorted children does no harm"
		gap.Reason = "in reverse order they leave other data, and a real server lists them by the hashes of their names; sort them"
	} else if usual.Requests[i].Server == database.MongoDBName {
		gap.What, gap.Assumption = "another order of the results of a find without a sort", "the order of unsorted documents does no harm"
	}
	switch spec := p.Baseline.Spec; {
	case !usual.IsWhole() || !reversed.IsWhole():
		gap.Reason = "the runs that would compare two orders have not finished"
	case swapsLocks(usual, reversed):
		gap.Reason = "the program takes its locks in that order, so two copies that get different ones can deadlock; sort them"
		gap.Faults = evidence.Races
	case slices.Equal(spec.Trace(usual.Log).State(), spec.Trace(reversed.Log).State()):
		return nil
	}
	return []runner.Gap{gap}
}

// swapsLocks reports whether a client of one run takes a lock under another, and a client of the other run does the reverse.
func swapsLocks(first, second *runner.Run) bool {
	others := nestedLocks(second)
	for pair := range nestedLocks(first) {
		if others[[2]string{pair[1], pair[0]}] {
			return true
		}
	}
	return false
}

// nestedLocks returns the set of the pairs of locks of which a client has acquired the second while it held the first.
func nestedLocks(r *runner.Run) map[[2]string]bool {
	pairs := map[[2]string]bool{}
	for i, inner := range r.Holds {
		for _, outer := range r.Holds[:i] {
			if outer.Client == inner.Client && outer.Lock != inner.Lock && inner.From.At < r.HeldUntil(outer) {
				pairs[[2]string{outer.Lock, inner.Lock}] = true
			}
		}
	}
	return pairs
}
