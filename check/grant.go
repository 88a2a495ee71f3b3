package check

import (
	"slices"
	"sort"
	"time"

	"locksim/history"
)

// grant is one acquire, by the number that the history gives it. A log may have millions, so what
// few grants need is behind pointers.
type grant struct {
	number     int32
	lock       int32
	sessionEnd int32 // the event with which its session ended, or none
	deleted    int32 // the event with which its own client deleted its key, or none
	// toldGone is the Return that first told its client, before any release, that it does not hold
	// the lock; or none.
	toldGone int32
	givenUp  bool // Its client has called release, or was refused an extension.
	reader   bool // It is the shared mode of a read-write lock.
	released bool // A release was confirmed.
	client   *client
	acquire  *operation // nil when its Call is not in the history
	release  *operation // the first one, unless it was told that the grant is not held
	next     *grant     // by which its client got the lock again before it had released it

	// onlyConfirmed and onlyBelief are used while lists is nil.
	onlyConfirmed [1]*operation
	onlyBelief    [1]*belief
	lists         *grantLists

	// leaseState is set only while the grant's batch is being checked.
	*leaseState
}

// grantLists is the storage of a grant that was renewed, was believed in twice, or lost a key.
type grantLists struct {
	confirmed []*operation
	beliefs   []*belief
	ends      []int32
}

// reset makes g a new grant that reuses the memory of the old one.
func (g *grant) reset(number int32) {
	*g = grant{number: number, lock: none, sessionEnd: none, deleted: none, toldGone: none, lists: g.lists}
	if l := g.lists; l != nil {
		*l = grantLists{l.confirmed[:0], l.beliefs[:0], l.ends[:0]}
	}
}

// confirmed returns the confirmed acquire and extensions, in the order of their returns.
func (g *grant) confirmed() []*operation {
	if g.lists != nil {
		return g.lists.confirmed
	}
	return optional(&g.onlyConfirmed)
}

// beliefs returns the beliefs in g, in order of time.
func (g *grant) beliefs() []*belief {
	if g.lists != nil {
		return g.lists.beliefs
	}
	return optional(&g.onlyBelief)
}

// ends returns the events with which the key of g ended on a server.
func (g *grant) ends() []int32 {
	if g.lists != nil {
		return g.lists.ends
	}
	return nil
}

func optional[T any](item *[1]*T) []*T {
	if item[0] == nil {
		return nil
	}
	return item[:]
}

func (g *grant) addConfirmed(o *operation) {
	if g.lists == nil && g.onlyConfirmed[0] == nil {
		g.onlyConfirmed[0] = o
		return
	}
	l := g.expand()
	l.confirmed = append(l.confirmed, o)
}

func (g *grant) addBelief(b *belief) {
	if g.lists == nil && g.onlyBelief[0] == nil {
		g.onlyBelief[0] = b
		return
	}
	l := g.expand()
	l.beliefs = append(l.beliefs, b)
}

func (g *grant) addEnd(i int32) {
	l := g.expand()
	l.ends = append(l.ends, i)
}

func (g *grant) expand() *grantLists {
	if g.lists == nil {
		g.lists = &grantLists{confirmed: slices.Clone(g.confirmed()), beliefs: slices.Clone(g.beliefs())}
	}
	return g.lists
}

// lastBelief returns the latest belief in g, or nil.
func (g *grant) lastBelief() *belief {
	if beliefs := g.beliefs(); len(beliefs) > 0 {
		return beliefs[len(beliefs)-1]
	}
	return nil
}

// open is the belief in g that has not ended; nil for none.
func (g *grant) open() *belief {
	if b := g.lastBelief(); b != nil && b.doubt == none {
		return b
	}
	return nil
}

// granted reports whether the client was told that it has g.
func (g *grant) granted() bool {
	return g != nil && g.acquire != nil && g.acquire.outcome == history.OK
}

// standing is the confirmed acquire or extension on which g stood at event i: the last
// that returned before; the first one where none had; nil for a grant that never was.
func (g *grant) standing(i int32) *operation {
	if g == nil || len(g.confirmed()) == 0 {
		return nil
	}
	confirmed := g.confirmed()
	k := sort.Search(len(confirmed), func(k int) bool { return confirmed[k].ret >= i })
	return confirmed[max(0, k-1)]
}

// promisedUntil is until when g had been promised at event i.
func (g *grant) promisedUntil(i int32) time.Duration {
	if o := g.standing(i); o != nil {
		return o.until
	}
	return 0
}
