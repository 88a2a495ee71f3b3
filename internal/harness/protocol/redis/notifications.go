package redis

import (
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
)

var noNotifications = evidence.Omission{
	What:   "Redis keyspace notifications",
	Reason: "the program turns them on or subscribes to them, but none is sent, so their handlers never run",
}

// noteNotifications reports a command that asks for keyspace notifications. A program that has turned them on and
// watches a key may be waiting for its lock, so that is a miss, which keeps the test from passing if the lock needs it.
func (c *conn) noteNotifications(r *evidence.Request, args []string) {
	log := c.client.Log()
	switch name := strings.ToUpper(args[0]); {
	case r.Failed:
	case name == "CONFIG" && len(args) == 4 && strings.EqualFold(args[1], "SET") && args[3] != "":
		c.keyspace.notifies = true
		log.AddOmission(noNotifications)
	case name == "SUBSCRIBE" || name == "PSUBSCRIBE":
		for _, channel := range args[1:] {
			if strings.HasPrefix(channel, "__key") {
				log.AddOmission(noNotifications)
			}
			_, key, _ := strings.Cut(channel, "__:")
			if c.keyspace.notifies && strings.HasPrefix(channel, "__keyspace@") {
				log.MissRequest(r, guest.Need{Kind: guest.Tool, What: "watching a Redis key through keyspace notifications"}, []string{key})
			}
		}
	}
}
