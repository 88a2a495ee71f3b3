package explore

import (
	"slices"

	"locksim/internal/experiment"
	"locksim/internal/harness/evidence"
)

// scoutsPerFault is how many experiments of each of the likeliest faults run ahead of their turn.
const scoutsPerFault = 4

// scout runs the experiments that find most bugs, before the discovery boots the program again to learn what varies in its
// writes. They count only if the test ends early. When their turn comes, the runtime has their processes cached.
func (d *discovery) scout(solo *run) {
	mayNotGetTheirTurn := d.Budget > 0 && d.Budget < DefaultBudget/10 // The report would lack what they have announced.
	if !d.sharesBoots() || d.Found == nil && !d.FailFast || mayNotGetTheirTurn {
		return
	}
	p, scouts := &planner{testbed: d.testbed}, []job{{run: func(w *worker) { w.assess(new(*solo)) }}}
	requests := d.distinct(d.solo, func(*evidence.Request) bool { return true })
	p.addContention(requests)
	for _, r := range requests {
		p.addProcessFaults(d.solo, r)
	}
	for _, class := range []*experiment.Class{experiment.Contention, experiment.Pause, experiment.Kill} {
		others := func(x job) bool { return x.fault != class }
		scouts = append(scouts, fromBothEnds(slices.DeleteFunc(slices.Clone(p.experiments), others), scoutsPerFault)...)
	}
	results := make([]result, len(scouts))
	d.runWave(scouts, results, 0, 1, nil)
	for i := range results {
		d.scouted.Merge(&results[i].Report)
	}
	if d.leaveIfInterrupted(); d.failsFast(&d.scouted) {
		panic(departure{})
	}
}

// fromBothEnds returns the first item, the last, the second and so on. The acquire and the release are where most bugs are.
func fromBothEnds[T any](items []T, limit int) (chosen []T) {
	for len(items) > 0 && len(chosen) < limit {
		if len(chosen)%2 == 0 {
			chosen, items = append(chosen, items[0]), items[1:]
		} else {
			chosen, items = append(chosen, items[len(items)-1]), items[:len(items)-1]
		}
	}
	return chosen
}
