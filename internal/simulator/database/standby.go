package database

import (
	"fmt"
	"slices"
	"time"

	"locksim/history"
	"locksim/models"
	"locksim/sim"
)

// standby is the machine of a replica. It has no engine: at a failover the primary's own is set back to what had been
// replicated, and goes on serving at the same address, as behind a virtual IP.
type standby struct{}

// Serve implements [sim.Handler].
func (standby) Serve(_ *sim.Server, r sim.Request) { r.Reply(models.Written{}) }

// Replicas implements faults.Replicated.
func (s *Server) Replicas(*sim.Server) []string {
	if !s.Setup.Standby {
		return nil
	}
	return []string{standbyName(s.Node.Name())}
}

func standbyName(primary string) string { return primary + "-standby" }

// Promote implements faults.Replicated.
func (s *Server) Promote(primary, replica *sim.Server) string {
	primary.Start()
	lost := 0
	if s.Engine != nil {
		lost = s.Engine.FailOver(replica, s.lastCrash()-s.Setup.Lag)
	}
	switch lost {
	case 0:
		return "was promoted"
	case 1:
		return "was promoted without the last commit"
	}
	return fmt.Sprintf("was promoted without the last %d commits", lost)
}

// lastCrash returns when the primary has died, which may be well before the promotion.
func (s *Server) lastCrash() time.Duration {
	w := s.Node.World()
	for _, e := range slices.Backward(w.History().Events) {
		if e.Kind == history.Fault && e.Who == s.Node.Name() && e.Peer == standbyName(e.Who) {
			return e.At
		}
	}
	return w.Now()
}
