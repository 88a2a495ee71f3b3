package search

import (
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/trial"
)

// Some faults have a second, harsher form, which is searched when the first does no harm. A server
// fault that was over at once becomes an outage of any duration. Clock drift is combined with a
// partition, because a holder that can renew never gets near the end of its lease. Before it
// becomes an outage, a failover goes to a replica that lags behind the others: with equal lag, an
// acknowledgement from one replica would vouch for all of them.

// outagePoints is the number of points at which an outage starts. Its effect depends on its
// duration far more than on its start, and its runs are long.
const outagePoints = 3

// canLast reports whether the fault is normally over at once but can also last for any time.
func (d *Danger) canLast() bool {
	return d.restartsServers() || d.is(experiment.RollingRestart, experiment.Failover, experiment.FullMemory)
}

// restartsServers reports whether the fault restarts its servers at one moment.
func (d *Danger) restartsServers() bool {
	return d.is(experiment.Restart, experiment.PowerLoss, experiment.Blackout)
}

// outage reports whether d is the lasting form of such a fault.
func (d *Danger) outage() bool { return d.Sized && d.canLast() }

// escalate returns the harsher form of a fault, if it has one.
func (p *Probe) escalate(d Danger) (Danger, bool) {
	switch {
	case d.is(experiment.Failover) && !d.uneven && p.scene.any(func(k keeper) bool { return len(k.Heirs) > 1 }):
		d.uneven = true
		return d, true
	case d.canLast() && !d.Sized:
		d.Sized = true
		return d, true
	case d.is(experiment.Drift) && !d.Partitioned && p.scene.served() && p.Term > 0:
		d.Partitioned = true
		// If the partition does harm with perfect clocks, drift is not the cause.
		for _, clocks := range p.strikes(&d, "") {
			if control, _ := p.try(&d, clocks, 0); control.two || control.data {
				return d, false
			}
		}
		return d, true
	}
	return d, false
}

// delayLastReplica slows the link to the replica that a failover promotes, if there are several.
func (s *scene) delayLastReplica(spec *trial.Spec) {
	for _, server := range s.servers {
		if n := len(server.Heirs); n > 1 {
			spec.Latency.Links = map[string][]time.Duration{server.name + ">" + server.Heirs[n-1]: {30 * time.Millisecond}}
		}
	}
}

// longestOutage is the longest outage that is tried. A client may take one lease to notice an
// outage, and a second one to abandon its session.
func (p *Probe) longestOutage() time.Duration {
	return max(p.longest(), 2*p.Term+time.Second)
}

// outageStarts are the points at which an outage of a server begins: just before renewals, where
// least of the lease is left, and otherwise spread over the time for which the lock is held.
func (p *Probe) outageStarts(server string) []point {
	var instants []time.Duration
	for _, renewal := range p.renewals {
		if held := renewal - p.Took; held > p.Term/10 && held <= p.Window {
			instants = append(instants, renewal-min(held/10, 20*time.Millisecond))
		}
	}
	for _, tenths := range []time.Duration{1, 9, 5} {
		instants = append(instants, p.Took+p.Window*tenths/10)
	}
	var points []point
	for _, instant := range instants[:min(outagePoints, p.most)] {
		points = append(points, at(server, instant.Round(time.Millisecond)))
	}
	return points
}

// isolation partitions the holder from the service, from just after it
// acquired the lock until its lease is over by any clock.
func (p *Probe) isolation() fault.Schedule {
	start := at("c1", p.Took+50*time.Millisecond)
	return start.inject(fault.Isolate("c1", p.scene.names(), 2*p.longest()))
}

// driftPoints has one point for each group of clocks that a lock may depend on: the servers
// together, which is the point without a machine, and each client.
func (s *scene) driftPoints() []point {
	var points []point
	if s.served() {
		points = append(points, at("", 0))
	}
	for _, name := range s.clients {
		points = append(points, at(name, 0))
	}
	return points
}

// drift makes the clocks of a drift point differ from all others by ppb parts per billion. A
// positive value is the dangerous direction: the first client, which holds the lock, is slow, and
// any other machine is fast.
func drift(s *scene, p point, ppb time.Duration) fault.Schedule {
	machines := []string{p.machine}
	switch p.machine {
	case "":
		machines = s.names()
	case s.clients[0]:
		const billion = 1_000_000_000
		ppb = -ppb * billion / (billion + ppb)
	}
	var all fault.Schedule
	for _, name := range machines {
		all = append(all, fault.At(0).Do(fault.ClockRate(name, int64(ppb))))
	}
	return all
}
