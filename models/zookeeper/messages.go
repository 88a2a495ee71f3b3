package zookeeper

import "time"

// on is the connection on which a request comes: a client's session, and how many
// connections it has had.
type on struct {
	Session int64
	Link    int
}

// connect asks for a session, or with a session's id to go on with it on this server. Zxid
// is the greatest that the client has seen; Watches are to be set anew (ZooKeeper's
// setWatches).
type connect struct {
	on
	Timeout time.Duration
	Zxid    int64
	Watches []watch
	// closed ends the connection of a user's program, and is nil for any other.
	closed func()
}

// request is what a client asks on a connection. A server that does not know that answers
// with its loss.
type request struct {
	on
	what operation
}

// operation is one of those that follow.
type operation interface{ Label() string }

// Label is the operation's name in the history.
func (r request) Label() string { return r.what.Label() }

type (
	// ping keeps the session. Events is how many the client has got.
	ping struct{ Events int }
	// listen asks for the events after the first so many, as soon as there are any.
	listen struct{ Events int }
	// get is ZooKeeper's getData or getChildren. Watch: it leaves that watch.
	get struct {
		watch
		Watch bool
	}
	// sync waits until the server has all that the leader had been asked for before, if
	// it was not committed yet either (Leader.processSync).
	sync struct{}
	// remove is ZooKeeper's delete.
	remove struct{ Path string }
	// create makes a node, and the one above it too, where that is missing, as a Container
	// or not.
	create struct {
		Path, Data            string
		Ephemeral, Sequential bool
		Container             bool
	}
)

// The names of the requests, for the history.
func (connect) Label() string { return "connect" }
func (ping) Label() string    { return "ping" }
func (listen) Label() string  { return "listen" }
func (g get) Label() string   { return [...]string{"getData", "getChildren"}[g.Kind] }
func (sync) Label() string    { return "sync" }
func (remove) Label() string  { return "delete" }
func (create) Label() string  { return "create" }

// What only servers put into the log.
type (
	createSession struct {
		Client  string
		Timeout time.Duration
	}
	closeSession struct{ ID int64 }
	// removeContainer deletes a container that has no children.
	removeContainer struct{ Path string }
)

// What servers tell each other beside the log.
type (
	// touches are the sessions that a follower has heard of since it last said so.
	touches struct{ Sessions []int64 }
	// validate asks the leader whether a session stands, and lets it begin anew.
	validate struct{ Session int64 }
	// validated is the leader's answer.
	validated struct {
		Session int64
		OK      bool
	}
)

// reply answers every request of a client.
type reply struct {
	Code code
	// Zxid is the last that the server has applied.
	Zxid int64
	// Session and Timeout answer a connect.
	Session int64
	Timeout time.Duration
	// Path, Data, Czxid (with which it was created) and Children are those of the node.
	Path, Data string
	Czxid      int64
	Children   []string
	// Events answer a ping and a listen; From is how many came before them.
	Events []watch
	From   int
}

// Label is the name of an answer that brings events.
func (r reply) Label() string {
	if len(r.Events) > 0 {
		return "event"
	}
	return ""
}

// kind is what a watch is for, and what an event says.
type kind uint8

const (
	data     kind = iota // that the node is gone; no data ever changes here
	children             // the node's children
)

// watch is a watch on a node, or the event that it has fired.
type watch struct {
	Kind kind
	Path string
}
