package search

import (
	"cmp"
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
)

// victims are the machines that a danger befalls, one at a time.
func (p *Probe) victims(d *Danger) []string {
	if d.befalls == client || d.befalls == message || d.is(experiment.Drift) { // The points of drift name their clocks.
		return []string{"c1"}
	}
	if !p.scene.served() { // Only its clock can fail.
		return p.scene.local
	}
	if d.befalls == service || !p.workload().scripted() { // To a program, one server is like another.
		return p.scene.names()[:1]
	}
	if (d.outage() || d.is(experiment.ServerPartition)) && p.scene.many() { // The first server is the leader, if there is one.
		leader := p.scene.servers[0].name
		return slices.Compact([]string{leader, cmp.Or(p.home, leader)})
	}
	if !p.scene.replicated() { // else a replica alone can do no harm
		return p.scene.names()
	}
	var list []string
	for _, s := range p.scene.servers {
		if len(s.Heirs) > 0 {
			list = append(list, s.name)
		}
	}
	return list
}

// strikes are the points at which a danger is tried on who.
func (p *Probe) strikes(d *Danger, who string) []point {
	switch d.class() {
	case experiment.Drift:
		return p.scene.driftPoints()
	case experiment.LateMessage: // the last write: the lock is free when the client has given up on it; for three sizes
		writes := slices.DeleteFunc(slices.Clone(p.points), func(at point) bool { return !at.precedesWrite() })
		if len(writes) == 0 { // the work is over before
			return nil
		}
		last := writes[min(p.few, len(writes))-1]
		last.peer = p.Store.Called
		return []point{last, last, last}
	}
	var list []point
	if d.outage() || d.is(experiment.ServerPartition) {
		return p.outageStarts(who)
	}
	if d.is(experiment.Contention) { // the other asks while the first one's messages are under way
		const often = 8
		for i := range time.Duration(often + 1) {
			list = append(list, at("c2", p.first()+i*(p.Took-p.first())/often))
		}
		return list
	}
	from, to := p.Took-50*time.Millisecond, p.Took+p.Window
	if d.is(experiment.AcquirePause) {
		from, to = 0, p.Took
	} else if !p.workload().scripted() && d.befalls == client {
		from = p.Took + 1
	}
	for _, at := range p.points {
		again := who != "c1" && len(list) > 0 && list[len(list)-1].at == at.at
		if at.machine == who && at.at >= from && at.at <= to && !again {
			list = append(list, at)
		}
	}
	if d.is(experiment.Kill) { // A client that dies before it requests the lock tests nothing.
		list = list[1+slices.IndexFunc(list, func(at point) bool { return at.anchor == fault.Before("c1", "acquire", 1) }):]
	}
	return p.workload().refine(p, d, who, p.thin(list, p.most/max(1, len(p.victims(d))/2)), list)
}

// withGrant adds to a sample of a server's points the one just after it granted the lock. That may
// be the only one at which the grant is on no disk and no replica yet.
func (p *Probe) withGrant(sample, all []point) []point {
	for _, grant := range slices.Backward(all) {
		if grant.at > p.Took {
			continue
		}
		if !slices.Contains(sample, grant) {
			sample = append(sample, grant)
			slices.SortStableFunc(sample, earlier)
		}
		break
	}
	return sample
}

// thin keeps of too many points those where the lock stands on its last leg, where limits
// show, some from when it is taken, some just before a write (a holder that wakes there
// writes first), and of the rest some from everywhere.
func (p *Probe) thin(list []point, most int) []point {
	if len(list) <= most {
		return list
	}
	last := slices.Clone(list)
	slices.SortStableFunc(last, func(a, b point) int { return cmp.Compare(p.left(a.at), p.left(b.at)) })
	kept := slices.Clone(last[:max(1, most/4)])
	pick := func(n int, yes func(point) bool) {
		from := slices.DeleteFunc(slices.Clone(list), func(at point) bool { return !yes(at) || slices.Contains(kept, at) })
		n = min(n, len(from))
		for i := range n {
			kept = append(kept, from[i*len(from)/n])
		}
	}
	pick(most/4, func(at point) bool { return at.at <= p.Took })
	pick(most/4, func(at point) bool { return at.anchor.Step == "write" })
	pick(most-len(kept), func(point) bool { return true })
	slices.SortStableFunc(kept, earlier)
	return kept
}
