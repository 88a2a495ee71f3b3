package declared

import (
	"locksim/internal/harness/evidence"
	"locksim/sim"
)

// Scopes finds what is one thing here and may be two in production, such as a key that is used in two datacenters.
type Scopes struct{ first map[string]string }

// Differs notes that a thing is used in a scope, and reports whether it was first used in another.
func (s *Scopes) Differs(thing, scope string) bool {
	if first, known := s.first[thing]; known {
		return first != scope
	}
	if s.first == nil {
		s.first = map[string]string{}
	}
	s.first[thing] = scope
	return false
}

const severalClusters = "separate clusters behind the program's addresses"

// Addresses is a list of each protocol that calls [CheckAddress].
var Addresses = &List{
	Title: "behaviour of addresses",
	Entries: []Entry{
		{Support: Listed, Names: severalClusters + " for *", Reason: "they all lead to one cluster here, with the same locks and data",
			Faults: evidence.Races, Assumption: "the addresses name one cluster"},
	},
}

type dialed struct{ Scopes }

// CheckAddress reports the second address at which a run's copies reach a service. That cannot block a pass, since a
// correct client with a list of members sends the same.
func CheckAddress(w *sim.World, client Client, service, address string) {
	Addresses.CheckIf(sim.PerRun[dialed](w).Differs(service, address), Use{Client: client, Service: service}, severalClusters+" for "+service)
}
