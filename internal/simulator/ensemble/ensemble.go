// Package ensemble describes the coordination services that a spec can have as resources, beside its system.
// They are the servers of the models of that name, and only programs can use them.
package ensemble

import (
	"fmt"

	"locksim/models"
	"locksim/models/catalog"
	"locksim/models/consul"
	"locksim/models/zookeeper"
	"locksim/sim"
)

// firstNode is the name of the first server of every Raft group.
const firstNode = "n1"

// Kinds lists the services by their names in a spec.
func Kinds() []catalog.Entry[models.Resource] {
	return []catalog.Entry[models.Resource]{
		{Name: ZooKeeper{}.Name(), New: func() models.Resource { return new(ZooKeeper) }},
		{Name: Consul{}.Name(), New: func() models.Resource { return new(Consul) }},
	}
}

// ZooKeeper is three ZooKeeper servers with the default settings.
type ZooKeeper struct{}

// Name implements [models.Resource].
func (ZooKeeper) Name() string { return "zookeeper" }

// Open implements [models.Resource].
func (z ZooKeeper) Open(w *sim.World) (*sim.Server, error) { return open(w, z, zookeeper.Mutex{}) }

// Consul is three Consul servers with the default settings.
type Consul struct{}

// Name implements [models.Resource].
func (Consul) Name() string { return "consul" }

// Open implements [models.Resource].
func (c Consul) Open(w *sim.World) (*sim.Server, error) { return open(w, c, consul.Lock{}) }

func open(w *sim.World, r models.Resource, model models.System) (*sim.Server, error) {
	if w.Machine(firstNode) != nil {
		return nil, fmt.Errorf("%s: there is already a machine %s: want at most one consensus group", r.Name(), firstNode)
	}
	lock, err := model.Open(w)
	if err != nil {
		return nil, err
	}
	lock.(interface{ ServePrograms() }).ServePrograms()
	return w.Machine(firstNode).Server(), nil
}
