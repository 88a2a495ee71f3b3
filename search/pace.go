package search

import (
	"cmp"
	"time"

	"locksim/history"
	"locksim/internal/experiment"
)

// retryInterval is how long a client waits between attempts to acquire a lock that may stay taken
// for span. It is one second, unless that would take more than about 300 attempts.
func retryInterval(span time.Duration) time.Duration {
	return max(time.Second, (span / 300).Round(time.Second))
}

// burst is a series of short rounds with which the holder starts its work. A long TTL or long work
// makes the other rounds long. A holder that renews more often than it writes would notice a lost
// lock before its next write, and every fault would seem to leave the data safe.
type burst struct {
	// rounds is the number of short rounds. It is zero if the workload needs none.
	rounds int
	// each is the duration of the work in one of them.
	each time.Duration
}

func (b burst) length() time.Duration { return time.Duration(b.rounds) * b.each }

// planBurst returns the burst for a holder that renews as it does in the fault-free history h.
func (p *Probe) planBurst(h *history.History) burst {
	var interval time.Duration
	last := p.Took
	for i := range h.Events {
		if e := &h.Events[i]; e.Who == "c1" && e.Kind == history.Return && e.Verb == history.Extend {
			interval, last = max(interval, e.At-last), e.At
		}
	}
	round := cmp.Or(p.Work/3, p.beat)
	if !p.workload().scripted() || !p.writesRarely() || interval == 0 || interval >= 2*round {
		return burst{}
	}
	// Faults are injected during up to three renewal intervals, and a split brain takes effect
	// after the silence. The holder then needs another interval to notice.
	each := max(beat, (interval * 3 / 10).Round(time.Millisecond))
	length := 5*interval + silence + 5*time.Second
	if p.Work > 0 {
		length = min(length, p.Work/2)
	}
	return burst{rounds: int(length / each), each: each}
}

// spareRounds is how many rounds the holder adds so that it is still at work when a fault ends.
// Durations are rounded down to whole rounds, which is harmless only while a round is short.
func (p *Probe) spareRounds(d *Danger) int {
	switch {
	case p.Work > 0 || p.beat <= 2*time.Second || d.is(experiment.LateMessage) || !d.Sized && p.Away == 0:
		return 0
	case d.is(experiment.RollingRestart):
		return len(p.scene.servers) + 1
	}
	return 2
}

// writesRarely reports whether the holder's writes are so far apart that an overlap can fall
// between two of them.
func (p *Probe) writesRarely() bool { return p.beat > beat || p.Work > time.Minute }

// hitsService reports whether the fault can make the service lose or expire the lock at one moment.
func (d *Danger) hitsService() bool {
	return d.befalls == server || d.befalls == service && !d.is(experiment.Drift)
}

// eagerInterval is the retry interval with which the contender makes several attempts during the work.
func (p *Probe) eagerInterval() time.Duration {
	return max(time.Second, (p.Work / 10).Round(time.Second))
}

// retriesTooSlowly reports whether the holder could finish between two attempts of the contender
// after the fault. That happens with short work under a long TTL.
func (p *Probe) retriesTooSlowly(d *Danger) bool {
	return p.workload().scripted() && !p.queues && d.hitsService() && (!d.Sized || d.is(experiment.ServerClockAhead)) && p.Away < p.Work &&
		p.Term > 2*time.Minute && p.patience > p.eagerInterval()
}
