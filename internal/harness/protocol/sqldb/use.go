package sqldb

import (
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/sim"
)

// Use is that of input which acts only on the call.
func (c *Call) Use() declared.Use { return declared.Use{Client: c.client, Request: c.Request} }

// World returns its run.
func (c *Call) World() *sim.World { return c.server.node.World() }

// Refines is [protocol.Refines] for its client.
func (c *Call) Refines(option string) bool { return protocol.Refines(c.client, option) }

// UseOfServer is that of input which may act on other calls, as a setting does. What a set-up or a check sets ends with
// its own sessions.
func (c *Call) UseOfServer() declared.Use {
	if c.client.Role() != protocol.Subject {
		return declared.Use{Client: c.client}
	}
	return declared.Use{Client: c.client, Service: c.Service}
}

// deployment holds the address through which the copies of a run have first used each server, and the database of each thing.
type deployment struct{ addresses, databases declared.Scopes }

// UsesOtherAddress notes that a call has reached data or a lock through an address, and reports whether the first had another.
func (c *Call) UsesOtherAddress(address string) bool {
	return c.isTested() && c.deployment().addresses.Differs(c.Service, address)
}

// UsesOtherDatabase is the same for the name of the database in which the program expects a thing.
func (c *Call) UsesOtherDatabase(thing, database string) bool {
	return c.isTested() && c.deployment().databases.Differs(c.Service+" "+thing, database)
}

func (c *Call) isTested() bool { return c.client.Role() == protocol.Subject && !c.server.Building }

func (c *Call) deployment() *deployment { return sim.PerRun[deployment](c.client.Process().World()) }

// comparesBySize reports whether the call has an operator that orders values.
func (c *Call) comparesBySize() bool {
	for i, word := range c.Tokens {
		before, next := c.Tokens[max(0, i-1):i], c.Tokens[i+1:min(i+2, len(c.Tokens))]
		if word == "greatest" || word == "<" && !next.Has(">", "@") || word == ">" && !before.Has("<", "-", ">", "@", "#", "=") {
			return true
		}
	}
	return false
}
