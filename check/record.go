package check

import (
	"slices"
	"time"

	"locksim/history"
	"locksim/internal/base/intern"
)

// none is the position of an event that never happened.
const none = int32(-1)

// Record is one history, read in one pass: who asked for what, was promised what, and believed what.
// It refers to events by position, because their source need not store them.
type Record struct {
	source  history.Source
	count   int32 // The number of events.
	end     time.Duration
	stopped history.Stop

	locks      []string     // in the order in which they appear
	keyed      []string     // by lock: what its key is called on the servers, where they say who had set it
	operations []*operation // in the order of their calls
	grants     []*grant     // in the order in which they appear
	beliefs    []*belief    // in the order in which they began
	clients    []*client    // in the order in which they appear
	keys       []*key       // those that an acquire was answered with
	batches    []batch

	faults    []injection
	elections []int32
	strays    []int32 // the requests that came on the wrong session
	deeds     []int32 // what can do damage: to a resource, or to the key of another
	ends      []int32 // the events with which a lock's key ended on a server
	// unknownTTL reports that the lease of some acquire could not be observed.
	unknownTTL bool
	// keysChanged reports that some server ended or renewed a key, which a log never shows.
	keysChanged bool
	// sharing reports that some event mentions a read lock or a semaphore.
	sharing bool
	// capacities is indexed by lock and is 0 for a mutex. It is nil if there is no shared lock.
	capacities []int32

	clientNames, lockNames intern.Table
	// denseGrants is indexed by number, for numbers up to count. sparseGrants has all others.
	denseGrants  []*grant
	sparseGrants map[int32]*grant
	keyOf        map[keyName]*key
	chainEnds    map[*grant]*grant // The cache of lastInChain.
	// calls is indexed by client. It is empty until callsOf is first used.
	calls []*clientCalls

	// These are the working memory of read, replace and lease.
	pending    map[operationID]*operation
	unreleased map[holder]int32
	heldWith   []int32
	states     []leaseState
}

// client is a process that uses the lock.
type client struct {
	name  string
	index int32 // Its place in Record.clients.
	acted int32 // its last Step or End, or none
	end   int32 // its End, or none
	// lastBelief starts the list of its beliefs since it last died, newest first. The links are
	// indexes into Record.beliefs.
	lastBelief int32
}

// operation is a Call with its Return.
type operation struct {
	verb      history.Verb
	outcome   history.Outcome // Unknown when it never returned
	late      bool            // it confirmed a grant whose client had the next
	refuted   bool            // a read that is known to be wrong: it shows nothing about others
	call, ret int32           // their positions; ret is none when it never returned
	// decision is the event with which the deciding reply left the server, or none if unknown.
	decision int32
	lock     int32
	acted    int32         // its client's last Step before it, or none
	until    time.Duration // The Until of its Return.
	client   *client
	grant    *grant // nil for a read that found nobody
}

// doneBy is where o was over: its return, or, where it is known, the earlier point at
// which the deciding reply left the server.
func (o *operation) doneBy() pos {
	if o.decision != none {
		return eventPos(o.decision)
	}
	if o.ret == none {
		return never
	}
	return eventPos(o.ret)
}

// belief is a stretch of time, [from, to), for which a client believed in a grant.
type belief struct {
	client   *client
	grant    *grant
	lock     int32
	began    int32 // the event
	doubt    int32 // the event that ended it, or none
	previous int32 // It continues the list that client.lastBelief starts.
}

// from returns when b began.
func (r *Record) from(b *belief) time.Duration { return r.at(b.began) }

// to returns when b ended, or else when the run did.
func (r *Record) to(b *belief) time.Duration {
	if b.doubt == none {
		return r.end
	}
	return r.at(b.doubt)
}

// Source returns the events that r was read from.
func (r *Record) Source() history.Source { return r.source }

// event returns a copy of the event at position i. It is inlined, so the copy stays on the stack.
func (r *Record) event(i int32) *history.Event {
	e := r.source.Event(int(i))
	return &e
}

// at returns the time of the event at position i.
func (r *Record) at(i int32) time.Duration { return r.source.Time(int(i)) }

// kind returns the kind of the event at position i.
func (r *Record) kind(i int32) history.Kind { return r.source.Kind(int(i)) }

// events is how many there are.
func (r *Record) events() int32 { return r.count }

// cause returns the position of the event that made e happen, or none if that is not known.
func (r *Record) cause(e *history.Event) int32 {
	if e.Because <= 0 || e.Because > r.count {
		return none
	}
	return e.Because - 1
}

// clientOf returns the client with a name, or nil.
func (r *Record) clientOf(name string) *client {
	if i, known := r.clientNames.Find(name); known {
		return r.clients[i]
	}
	return nil
}

// grantOf returns the grant with a number, or nil.
func (r *Record) grantOf(number int32) *grant {
	if number >= 0 && int(number) < len(r.denseGrants) {
		return r.denseGrants[number]
	}
	return r.sparseGrants[number]
}

// before returns those of a list of positions that are from from on and before stop.
func before(list []int32, from, stop int32) []int32 {
	first, _ := slices.BinarySearch(list, from)
	last, _ := slices.BinarySearch(list, stop)
	return list[first:max(first, last)]
}
