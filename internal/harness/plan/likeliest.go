package plan

import (
	"slices"

	"locksim/internal/experiment"
)

// Likeliest returns a few experiments for each of the faults that find most bugs.
func (t *Planner) Likeliest() (chosen []Experiment) {
	const perFault = 4
	p := &collector{Planner: *t}
	places := t.soloPlaces()
	p.addContention(places)
	for _, r := range places {
		p.addProcessFaults(t.Solo, r)
	}
	for _, class := range []*experiment.Class{experiment.Contention, experiment.Pause, experiment.Kill} {
		others := func(x Experiment) bool { return x.Class != class }
		chosen = append(chosen, fromBothEnds(slices.DeleteFunc(slices.Clone(p.experiments), others), perFault)...)
	}
	return chosen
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

// serverErrors returns the experiments in which a request fails. They show a release that an exception skips.
func (t *Planner) serverErrors() []Experiment {
	p := &collector{Planner: *t}
	for _, r := range t.soloPlaces() {
		p.addProcessFaults(t.Solo, r)
		p.addNetworkFaults(t.Solo, r)
	}
	return slices.DeleteFunc(p.experiments, func(x Experiment) bool { return x.Class != experiment.ServerError })
}
