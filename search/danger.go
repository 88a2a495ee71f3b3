package search

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
)

// Danger is one thing that can go wrong, as people tell it apart.
type Danger struct {
	// Name is short: "pause".
	Name string
	// Sized: it lasts for so long, or is by so much. A drift is in parts per billion.
	// In an [Answer] it is also set for a restart or a similar fault that does harm only if it lasts.
	Sized bool
	// Partitioned is set in an [Answer] about drift that does harm only while the holder is
	// partitioned from the service. The partition alone does none.
	Partitioned bool

	// uneven makes the replica that takes over lag behind the other replicas.
	uneven bool
	// eager makes the contender retry often, in a run that ends soon after the holder's work.
	eager bool

	befalls victim
	needs   func(*scene) bool // nil: it can always happen
	faults  recipe
}

// recipe returns the faults that make up a danger of some size at a point.
type recipe func(s *scene, p point, size time.Duration) fault.Schedule

// class returns the danger's entry in the catalogue, or nil for the zero value.
func (d *Danger) class() *experiment.Class { return experiment.ByBreakID(d.Name) }

// is reports whether the danger is of one of the classes.
func (d *Danger) is(classes ...*experiment.Class) bool {
	return slices.ContainsFunc(classes, func(c *experiment.Class) bool { return c.Break.ID == d.Name })
}

// victim is what a danger befalls.
type victim uint8

const (
	client  victim = iota // one that uses the lock
	server                // one that keeps it
	service               // all servers that keep it
	message               // one that is under way
)

// dangers are all that there are, the likeliest in real life first. The schedules of a search are
// numbered in this order, so shards of different releases agree only while it stays.
func dangers() []Danger {
	instant := func(c *experiment.Class, befalls victim, needs func(*scene) bool, faults recipe) Danger {
		return Danger{Name: c.Break.ID, befalls: befalls, needs: needs, faults: faults}
	}
	sized := func(c *experiment.Class, befalls victim, needs func(*scene) bool, faults recipe) Danger {
		d := instant(c, befalls, needs, faults)
		d.Sized = true
		return d
	}
	return []Danger{
		instant(experiment.Contention, client, nil, nothing),
		sized(experiment.Pause, client, nil, pause(fault.GC)),
		sized(experiment.Suspend, client, nil, pause(fault.Suspend)),
		instant(experiment.Kill, client, nil, kill),
		instant(experiment.Restart, server, (*scene).restarts, restart(fault.ProcessCrash)),
		instant(experiment.RollingRestart, service, (*scene).many, rolling),
		instant(experiment.Failover, server, (*scene).replicated, failover),
		instant(experiment.SplitBrain, server, (*scene).divisible, usurp),
		sized(experiment.Partition, client, (*scene).served, isolate),
		sized(experiment.Hang, server, (*scene).served, pause(fault.GC)),
		instant(experiment.PowerLoss, server, (*scene).restarts, restart(fault.PowerLoss)),
		instant(experiment.Blackout, service, (*scene).many, blackout),
		sized(experiment.ServerPartition, server, (*scene).many, isolate),
		sized(experiment.LateMessage, message, nil, delay),
		instant(experiment.LostMessage, message, nil, lost),
		instant(experiment.FullMemory, server, (*scene).bounded, fill),
		sized(experiment.ServerClockAhead, server, nil, jump(+1)),
		sized(experiment.ServerClockBack, server, nil, jump(-1)),
		sized(experiment.ClientClockAhead, client, nil, jump(+1)),
		sized(experiment.ClientClockBack, client, nil, jump(-1)),
		sized(experiment.Drift, service, nil, drift),
	}
}

func nothing(*scene, point, time.Duration) fault.Schedule { return nil }

func pause(mode fault.Mode) recipe {
	return func(_ *scene, p point, size time.Duration) fault.Schedule {
		return p.inject(fault.Pause(p.machine, mode, size))
	}
}

func jump(sign time.Duration) recipe {
	return func(_ *scene, p point, size time.Duration) fault.Schedule {
		return p.inject(fault.ClockStep(p.machine, sign*size))
	}
}

func kill(_ *scene, p point, _ time.Duration) fault.Schedule { return p.inject(fault.Kill(p.machine)) }

func delay(_ *scene, p point, size time.Duration) fault.Schedule {
	return p.inject(fault.Delay(p.machine, p.peer, size))
}

// isolate partitions a client or a server from all other servers.
func isolate(s *scene, p point, size time.Duration) fault.Schedule {
	others := slices.DeleteFunc(s.names(), func(name string) bool { return name == p.machine })
	return p.inject(fault.Isolate(p.machine, others, size))
}

func fill(_ *scene, p point, duration time.Duration) fault.Schedule {
	return p.inject(fault.Fill(p.machine, max(2*time.Second, duration)))
}

func restart(mode fault.Mode) recipe {
	return func(s *scene, p point, down time.Duration) fault.Schedule {
		return p.inject(fault.Restart(p.machine, mode, max(s.away, down)))
	}
}

// rolling is a restart of all servers, each when the one before is back.
func rolling(s *scene, p point, down time.Duration) fault.Schedule {
	return restartAll(s, p, fault.ProcessCrash, down, max(s.away, down)+3*time.Second)
}

// blackout is a loss of power at all servers at once.
func blackout(s *scene, p point, down time.Duration) fault.Schedule {
	return restartAll(s, p, fault.PowerLoss, down, 0)
}

func restartAll(s *scene, p point, mode fault.Mode, down, interval time.Duration) fault.Schedule {
	var all fault.Schedule
	for i, name := range s.names() {
		all = append(all, fault.At(p.at+time.Duration(i)*interval).Do(fault.Restart(name, mode, max(time.Second, s.away, down))))
	}
	return all
}

// failover lets the last replica take over: it is the one that is most behind.
func failover(s *scene, p point, down time.Duration) fault.Schedule {
	heirs := s.server(p.machine).Heirs
	if len(heirs) == 0 {
		return nil
	}
	return p.inject(fault.Failover(p.machine, heirs[len(heirs)-1], down))
}

// silence is how long Redis Sentinel does not hear of a primary before it replaces it
// (down-after-milliseconds, and a second to agree).
const silence = 31 * time.Second

// usurp partitions a primary, with the holder on its side, for so long that the last replica
// takes over at the point.
func usurp(s *scene, p point, _ time.Duration) fault.Schedule {
	heirs := s.server(p.machine).Heirs
	if len(heirs) == 0 {
		return nil
	}
	others := slices.DeleteFunc(slices.Concat(s.names(), s.clients[1:]), func(name string) bool { return name == p.machine })
	return fault.Schedule{
		fault.At(max(0, p.at-silence)).Do(fault.Partition([]string{p.machine, s.clients[0]}, others, 0)),
		p.anchor.Do(fault.Takeover(p.machine, heirs[len(heirs)-1])),
	}
}

// lost is a message that does not arrive. Where there is a connection it breaks, since TCP
// loses nothing else.
func lost(s *scene, p point, _ time.Duration) fault.Schedule {
	from, to := s.server(p.machine), s.server(p.peer)
	switch {
	case to.Connections && from.name == "":
		return p.inject(fault.Reset(p.machine, p.peer))
	case from.Connections && to.name == "":
		return p.inject(fault.Reset(p.peer, p.machine))
	}
	return p.inject(fault.Drop(p.machine, p.peer))
}

// reset breaks a client's connections to all servers that have some.
func reset(s *scene, p point, _ time.Duration) fault.Schedule {
	var all fault.Schedule
	for _, k := range s.servers {
		if k.Connections {
			all = append(all, p.anchor.Do(fault.Reset(p.machine, k.name)))
		}
	}
	return all
}
