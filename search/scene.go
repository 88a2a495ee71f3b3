package search

import (
	"slices"
	"time"

	"locksim/faults"
	"locksim/internal/fault"
	"locksim/models"
	"locksim/sim"
)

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
func (s *scene) bare(client string) fault.Schedule {
	names := s.names()
	return at(client, 0).inject(fault.Isolate(client, names[len(names)/2+1:], 0))
}
