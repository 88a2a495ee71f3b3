package check

import (
	"slices"
	"sort"

	"locksim/history"
)

// maxBeside bounds call.beside, since a history may have any number of calls that never return.
const maxBeside = 32

// clientCalls lists the operations of one client in the order of their calls. They are needed only
// to attribute what a server recorded, so a log never pays for them.
type clientCalls struct {
	all      []*call
	releases []*operation
}

type call struct {
	*operation
	// beside are the other operations of its client that were under way when it was called.
	beside []*operation
}

// callsOf returns the operations of c.
func (r *Record) callsOf(c *client) *clientCalls {
	if len(r.calls) == 0 {
		for range r.clients {
			calls := next(&r.calls)
			*calls = clientCalls{calls.all[:0], calls.releases[:0]}
		}
		for _, o := range r.operations {
			r.calls[o.client.index].add(o)
		}
	}
	return r.calls[c.index]
}

func (c *clientCalls) add(o *operation) {
	added := next(&c.all)
	beside := added.beside[:0]
	if n := len(c.all); n > 1 {
		previous := c.all[n-2]
		beside = append(append(beside, previous.beside...), previous.operation)
		beside = slices.DeleteFunc(beside, func(other *operation) bool { return other.ret != none && other.ret < o.call })
	}
	*added = call{o, beside[max(0, len(beside)-maxBeside):]}
	if o.verb == history.Release {
		c.releases = append(c.releases, o)
	}
}

// before returns the calls that were made before event i.
func (c *clientCalls) before(i int32) []*call {
	return c.all[:sort.Search(len(c.all), func(n int) bool { return c.all[n].call >= i })]
}
