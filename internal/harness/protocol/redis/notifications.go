package redis

import (
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol/declared"
)

// noteNotifications reports a command that asks for keyspace notifications. A program that has turned them on and
// watches a key may be waiting for its lock, so that is a miss, which keeps the test from passing if the lock needs it.
func (c *conn) noteNotifications(r *evidence.Request, args []string) {
	use := declared.Use{Client: c.client, Request: r, Need: guest.Need{Kind: guest.Tool}}
	switch name := strings.ToUpper(args[0]); {
	case r.Failed:
	case name == "CONFIG" && len(args) == 4 && strings.EqualFold(args[1], "SET") && args[3] != "":
		c.keyspace.notifies = true
		behaviours.Check(use, noNotifications)
	case name == "SUBSCRIBE" || name == "PSUBSCRIBE":
		for _, channel := range args[1:] {
			if strings.HasPrefix(channel, "__key") {
				behaviours.Check(use, noNotifications)
			}
			_, key, _ := strings.Cut(channel, "__:")
			if c.keyspace.notifies && strings.HasPrefix(channel, "__keyspace@") {
				use.Words = []string{key}
				behaviours.Check(use, watchedKey)
			}
		}
	}
}
