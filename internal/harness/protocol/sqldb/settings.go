package sqldb

import (
	"maps"
	"strings"

	"locksim/sim"
)

// A program that sends a SET only at its start loses that setting with the connection. Races are run before any fault, so none
// meets the weaker session that follows.

// settings counts how often a connection has sent each SET that outlasts a transaction.
type settings map[string]int

// lostSettings holds for each client those that all of its broken connections had.
type lostSettings map[string]settings

// noteSettings is for a call that is about to be sent.
func (c *Conn) noteSettings(call *Call) {
	for _, s := range call.Tokens.Statements() {
		call.Subscribes = call.Subscribes || len(s) > 1 && s[0] == "listen"
		if len(s) > 1 && s[0] == "set" && !s[1:2].Has("local", "transaction", "constraints") {
			c.settings[strings.Join(s, " ")]++
			call.SetsIsolation = call.SetsIsolation || s.Has("isolation", "transaction_isolation", "default_transaction_isolation")
		}
	}
	call.lacksSetting = c.lacksLostSetting()
}

func (c *Conn) lostSettings() lostSettings {
	lost := sim.PerRun[lostSettings](c.client.Process().World())
	if *lost == nil {
		*lost = lostSettings{}
	}
	return *lost
}

// loseSettings is for a connection that has broken. A SET that it has repeated belongs to some work, and comes again with that.
func (c *Conn) loseSettings() {
	lost, client := c.lostSettings(), c.client.Process().Name()
	if lost[client] == nil {
		lost[client] = maps.Clone(c.settings)
	}
	maps.DeleteFunc(lost[client], func(text string, _ int) bool { return c.settings[text] != 1 })
}

// lacksLostSetting reports whether the connection has not made up for one that its client has lost.
func (c *Conn) lacksLostSetting() bool {
	for text := range c.lostSettings()[c.client.Process().Name()] {
		if c.settings[text] == 0 {
			return true
		}
	}
	return false
}

func (c *Call) writesWithoutSetting() bool { return c.lacksSetting && c.changedRows }
