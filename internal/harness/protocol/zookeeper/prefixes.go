package zookeeper

import (
	"regexp"
	"slices"
)

// Only the clients know which sequential nodes compete. The prefix of a name may tell whose node it is, as in the usual
// recipes, or what it locks. A client of the second kind looks like one of the first that ignores its turn, so the user decides.

// lockOfTicket returns the lock for which an operation creates a sequential node: the parent, unless --lock names only the prefix.
func (c *conn) lockOfTicket(create operation) string {
	if c.Client.IsLock(create.path) && !c.Client.IsLock(create.parent()) {
		return create.path
	}
	return create.parent()
}

// awaitedUnder returns the locks named by a prefix for which a session has a ticket under a parent.
func (l *ledger) awaitedUnder(parent string, session int64) (locks []string) {
	for _, e := range l.entries {
		hasOwnQueue := e.op.isSequential() && e.op.parent() == parent && e.key != parent
		if hasOwnQueue && e.session == session && !e.ended.Happened() && !slices.Contains(locks, e.key) {
			locks = append(locks, e.key)
		}
	}
	return locks
}

const severalPrefixes = "queue whose nodes differ by prefix"

// randomID matches the UUID by which a recipe finds its node again after a lost reply.
var randomID = regexp.MustCompile(`[[:xdigit:]]{8}(-?[[:xdigit:]]{4}){3}-?[[:xdigit:]]{12}`)

// surelyCompetes reports whether the names of two tickets show that they are for one lock.
func (e *entry) surelyCompetes(other *entry) bool {
	return e.isReader() || other.isReader() || randomID.ReplaceAllString(e.op.path, "") == randomID.ReplaceAllString(other.op.path, "")
}
