package check

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"locksim/history"
)

// key is a lock's key on the servers, for as long as one value is kept under it.
type key struct {
	first *operation   // the first acquire that was answered with it
	given []*operation // those that got the lock, in the order in which that was decided
}

// keyName is what tells a key from others, where no server says who had set it.
type keyName struct{ lock, value string }

// goesBy takes in the value by which a lock goes since o, an acquire or an extension.
func (r *Record) goesBy(o *operation, reply *history.Event) {
	a := o
	if o.verb == history.Extend && o.outcome == history.OK {
		a = o.grant.acquire
	}
	if a == nil || a.verb != history.Acquire || reply.Value == "" || o != a && a.ret != none && r.event(a.ret).Value == reply.Value {
		return
	}
	name := keyName{reply.Lock, reply.Value}
	k := r.keyOf[name]
	if k == nil {
		k = next(&r.keys)
		*k = key{a, k.given[:0]}
		r.keyOf[name] = k
	}
	if a.outcome == history.OK {
		k.given = append(k.given, a)
	}
}

// whose finds out whose keys ended. One that its client replaced by another of its own has not.
func (r *Record) whose() {
	if !r.keysChanged {
		return
	}
	for _, k := range r.keys {
		slices.SortStableFunc(k.given, func(a, b *operation) int { return cmp.Compare(a.doneBy(), b.doneBy()) })
	}
	for _, i := range slices.Concat(r.ends, r.deeds) {
		e := r.event(i)
		o := r.setting(e)
		if o == nil || o.verb == history.Extend && !strings.Contains(e.Lock, r.locks[o.lock]) {
			continue // while it holds a lock, a client writes other things too
		}
		if len(r.keyed) == 0 {
			r.keyed = zeroed(r.keyed, len(r.locks))
		}
		if r.nearer(e.Lock, r.keyed[o.lock], r.locks[o.lock]) {
			r.keyed[o.lock] = e.Lock
		}
	}
	for _, i := range r.ends {
		o, e := r.owner(i), r.event(i)
		if o != nil && (e.Why != history.FreedOverwritten || e.Peer != o.client.name) {
			o.grant.addEnd(i)
		}
	}
}

// owner is the acquire whose key event i ended or prolonged, or nil where that is not known. It
// is the one that had set the key. Where the server does not say that, the value tells; of several
// that went by it, it is the last that had been granted.
func (r *Record) owner(i int32) *operation {
	e := r.event(i)
	if e.Set != 0 {
		return r.setter(e)
	}
	k := r.keyOf[keyName{e.Lock, e.Value}]
	if k == nil {
		return nil
	}
	n := sort.Search(len(k.given), func(n int) bool { return k.given[n].doneBy() >= eventPos(i) })
	if n == 0 {
		return k.first
	}
	return k.given[n-1]
}

// setter is the acquire of the grant at which a client was when it set the key of e; nil for none,
// and where that is a key beside the lock's.
func (r *Record) setter(e *history.Event) *operation {
	if len(r.keyed) == 0 { // Otherwise Read has indexed the calls, so Owner does not write to r.
		return nil
	}
	o := r.setting(e)
	if o == nil || r.keyed[o.lock] != e.Lock {
		return nil
	}
	return o.grant.acquire
}

// setting is the acquire or the extension that a client was at when it set the key of e; nil for none.
func (r *Record) setting(e *history.Event) *operation {
	if e.Set == 0 {
		return nil
	}
	return r.during(r.event(e.Set-1).Who, e.Set-1, e.Lock)
}

// during is the acquire or the extension that a client was at when event at happened, which was about
// a key; nil for none. Of several, it is the one of the lock whose name, the longest, is in the key's.
func (r *Record) during(client string, at int32, key string) *operation {
	c := r.clientOf(client)
	if c == nil {
		return nil
	}
	asked := r.callsOf(c).before(at + 1)
	if len(asked) == 0 {
		return nil
	}
	last := asked[len(asked)-1]
	var best *operation
	fits := -1 // how much of the key's name is the lock's
	for _, o := range append([]*operation{last.operation}, last.beside...) {
		if o.ret != none && o.ret <= at || o.verb != history.Acquire && o.verb != history.Extend {
			continue
		}
		fit := 0
		if lock := r.locks[o.lock]; strings.Contains(key, lock) {
			fit = len(lock)
		}
		if fit > fits {
			best, fits = o, fit
		}
	}
	return best
}

// nearer reports whether a key's name is more like that of its lock than another's: programs put
// something before or behind it, and have more keys than one.
func (r *Record) nearer(name, than, lock string) bool {
	has, had := strings.Contains(name, lock), strings.Contains(than, lock)
	return than == "" || has && !had || has == had && len(name) < len(than)
}

// keyEnds returns the events with which the key of g ended, from from on and before stop.
func (g *grant) keyEnds(from, stop int32) []int32 { return before(g.ends(), from, stop) }

// others reports whether event i is about a key of lock, but another client's than that of g.
func (r *Record) others(g *grant, lock, i int32) bool {
	e, o := r.event(i), r.owner(i)
	switch {
	case o != nil:
		return o.lock == lock && o.client != g.client
	case e.Lock != r.locks[lock]:
		return false
	case e.Set != 0:
		return r.event(e.Set-1).Who != g.client.name
	}
	return e.Value != "" && g.acquire.ret != none && r.event(g.acquire.ret).Value != ""
}
