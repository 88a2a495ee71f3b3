package search

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/faults"
	"locksim/models"
	"locksim/sim"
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
	// lines are the faults of a schedule at a point.
	lines func(s *scene, p point, size time.Duration) string
}

// victim is what a danger befalls.
type victim uint8

const (
	client  victim = iota // one that uses the lock
	server                // one that keeps it
	service               // all servers that keep it
	message               // one that is under way
)

// dangers are all that there are, the likeliest in real life first. A race is none of the
// machines: two ask for the lock at the same moment.
func dangers() []Danger {
	return []Danger{
		{Name: "race", befalls: client, lines: func(*scene, point, time.Duration) string { return "" }},
		{Name: "pause", Sized: true, befalls: client, lines: strike("pause %s gc %s")},
		{Name: "suspend", Sized: true, befalls: client, lines: strike("pause %s suspend %s")},
		{Name: "death", befalls: client, lines: kill},
		{Name: "restart", befalls: server, needs: (*scene).restarts, lines: restart("kill")},
		{Name: "rolling", befalls: service, needs: (*scene).many, lines: rolling},
		{Name: "failover", befalls: server, needs: (*scene).replicated, lines: failover},
		{Name: "replaced", befalls: server, needs: (*scene).divisible, lines: usurp},
		{Name: "unreachable", Sized: true, befalls: client, needs: (*scene).served, lines: func(s *scene, p point, size time.Duration) string {
			return p.strike("partition %s|%s %s", p.machine, strings.Join(s.names(), ","), size)
		}},
		{Name: "hang", Sized: true, befalls: server, needs: (*scene).served, lines: strike("pause %s gc %s")},
		{Name: "power", befalls: server, needs: (*scene).restarts, lines: restart("power-loss")},
		{Name: "blackout", befalls: service, needs: (*scene).many, lines: blackout},
		{Name: "cut", Sized: true, befalls: server, needs: (*scene).many, lines: func(s *scene, p point, size time.Duration) string {
			others := slices.DeleteFunc(s.names(), func(name string) bool { return name == p.machine })
			return p.strike("partition %s|%s %s", p.machine, strings.Join(others, ","), size)
		}},
		{Name: "late", Sized: true, befalls: message, lines: func(_ *scene, p point, size time.Duration) string {
			return p.strike("delay %s>%s %s", p.machine, p.peer, size)
		}},
		{Name: "lost", befalls: message, lines: lost},
		{Name: "full", befalls: server, needs: (*scene).bounded, lines: fill},
		{Name: "ahead", Sized: true, befalls: server, lines: strike("clock-step %s +%s")},
		{Name: "back", Sized: true, befalls: server, lines: strike("clock-step %s -%s")},
		{Name: "my-ahead", Sized: true, befalls: client, lines: strike("clock-step %s +%s")},
		{Name: "my-back", Sized: true, befalls: client, lines: strike("clock-step %s -%s")},
		{Name: "drift", Sized: true, befalls: service, lines: drift},
	}
}

// strike is a fault of the point's machine, of some size.
func strike(format string) func(*scene, point, time.Duration) string {
	return func(_ *scene, p point, size time.Duration) string { return p.strike(format, p.machine, size) }
}

func kill(_ *scene, p point, _ time.Duration) string { return p.strike("kill %s", p.machine) }

func fill(_ *scene, p point, duration time.Duration) string {
	return p.strike("fill %s %s", p.machine, max(2*time.Second, duration))
}

func restart(how string) func(*scene, point, time.Duration) string {
	return func(s *scene, p point, down time.Duration) string {
		return p.strike("restart %s %s %s", p.machine, how, max(s.away, down))
	}
}

// rolling is a restart of all servers, each when the one before is back.
func rolling(s *scene, p point, down time.Duration) string {
	var b strings.Builder
	for i, name := range s.names() {
		fmt.Fprintf(&b, "at %s  restart %s kill %s\n", p.at+time.Duration(i)*(max(s.away, down)+3*time.Second), name, max(time.Second, s.away, down))
	}
	return b.String()
}

// blackout is a loss of power at all servers at once.
func blackout(s *scene, p point, down time.Duration) string {
	var b strings.Builder
	for _, name := range s.names() {
		fmt.Fprintf(&b, "at %s  restart %s power-loss %s\n", p.at, name, max(time.Second, s.away, down))
	}
	return b.String()
}

// failover lets the last replica take over: it is the one that is most behind.
func failover(s *scene, p point, down time.Duration) string {
	heirs := s.server(p.machine).Heirs
	if len(heirs) == 0 {
		return ""
	}
	if down > 0 {
		return p.strike("failover %s>%s %s", p.machine, heirs[len(heirs)-1], down)
	}
	return p.strike("failover %s>%s", p.machine, heirs[len(heirs)-1])
}

// silence is how long Redis Sentinel does not hear of a primary before it replaces it
// (down-after-milliseconds, and a second to agree).
const silence = 31 * time.Second

// usurp cuts a primary off, with the holder on its side, for so long that the last replica
// takes over at the point.
func usurp(s *scene, p point, _ time.Duration) string {
	heirs := s.server(p.machine).Heirs
	if len(heirs) == 0 {
		return ""
	}
	others := slices.DeleteFunc(slices.Concat(s.names(), s.clients[1:]), func(name string) bool { return name == p.machine })
	return at("", max(0, p.at-silence)).strike("partition %s,%s|%s", p.machine, s.clients[0], strings.Join(others, ",")) +
		p.strike("takeover %s>%s", p.machine, heirs[len(heirs)-1])
}

// lost is a message that does not arrive. Where there is a connection it breaks, since TCP
// loses nothing else.
func lost(s *scene, p point, _ time.Duration) string {
	from, to := s.server(p.machine), s.server(p.peer)
	switch {
	case to.Connections && from.name == "":
		return p.strike("reset %s %s", p.machine, p.peer)
	case from.Connections && to.name == "":
		return p.strike("reset %s %s", p.peer, p.machine)
	}
	return p.strike("drop %s>%s", p.machine, p.peer)
}

// reset breaks a client's connections to all servers that have some.
func reset(s *scene, p point, _ time.Duration) string {
	var b strings.Builder
	for _, k := range s.servers {
		if k.Connections {
			b.WriteString(p.strike("reset %s %s", p.machine, k.name))
		}
	}
	return b.String()
}

// scene is who is there.
type scene struct {
	clients []string
	servers []keeper // of the lock
	local   []string // servers of the lock that no network separates from the clients
	// away is for how long a server that restarts is kept away.
	away time.Duration
	// elects is set by a probe whose servers elect a leader, and so depend on reaching each other.
	elects bool
}

// keeper is a server that keeps the lock, with what can befall it.
type keeper struct {
	name string
	faults.Can
}

// look finds out who is in the world of a run in which resources are protected.
func look(w *sim.World, resources []models.Resource) scene {
	var s scene
	for _, m := range w.Machines() {
		can := faults.Of(m)
		switch {
		case m.Server() == nil:
			s.clients = append(s.clients, m.Name())
		case slices.ContainsFunc(resources, func(r models.Resource) bool { return r.Name() == m.Name() }):
		case can.Remote:
			s.servers = append(s.servers, keeper{m.Name(), can})
		default:
			s.local = append(s.local, m.Name())
		}
	}
	return s
}

// server is the one called name; the zero value where that keeps no lock.
func (s *scene) server(name string) keeper {
	if i := slices.IndexFunc(s.servers, func(k keeper) bool { return k.name == name }); i >= 0 {
		return s.servers[i]
	}
	return keeper{}
}

func (s *scene) names() []string {
	var list []string
	for _, k := range s.servers {
		list = append(list, k.name)
	}
	return list
}

func (s *scene) any(yes func(keeper) bool) bool { return slices.ContainsFunc(s.servers, yes) }

func (s *scene) served() bool     { return len(s.servers) > 0 }
func (s *scene) restarts() bool   { return s.any(func(k keeper) bool { return k.Restart }) }
func (s *scene) bounded() bool    { return s.any(func(k keeper) bool { return k.Fill }) }
func (s *scene) connected() bool  { return s.any(func(k keeper) bool { return k.Connections }) }
func (s *scene) divisible() bool  { return s.any(func(k keeper) bool { return k.Divide }) }
func (s *scene) replicated() bool { return s.any(func(k keeper) bool { return len(k.Heirs) > 0 }) }

// many: the servers are equals, and not a primary with its replicas.
func (s *scene) many() bool { return len(s.servers) > 1 && !s.replicated() }

// bare is a network in which a client reaches no more than a bare majority of the servers.
func (s *scene) bare(client string) string {
	names := s.names()
	return fmt.Sprintf("at 0s  partition %s|%s\n", client, strings.Join(names[len(names)/2+1:], ","))
}
