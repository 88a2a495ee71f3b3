package logbook

import (
	"cmp"
	"container/heap"
	"slices"
)

// none is the index of an operation that does not exist.
const none = int32(-1)

// link relates an operation to others, by their indexes.
type link struct {
	// grant is the acquire that the operation refers to. An acquire that opens a grant refers to
	// itself, and a re-entrant one to the first.
	grant int32
	// end, of a grant, is the operation after which its process no longer believes in it: a
	// release, a refused extension, an exit, or a new acquire that replaces it.
	end int32
	// inner marks a release that only undoes a re-entrant acquire, or one from before the log.
	inner bool
}

// linker finds the links in one pass over the operations.
type linker struct {
	*Log
	links []link
	// counts is Reading.Counts.
	counts bool
	// latestOfAny is, by process or owner, its last grant. latest holds its last of each other lock.
	latest      grantsByHolder
	latestOfAny []int32
	// newest and newestMutex are, by lock, the last grant and the last exclusive one.
	newest, newestMutex []int32
	// changedHands reports, by lock, that more than one process has been granted it.
	changedHands []bool
	// inFlight holds the grants that have been requested but not yet made, earliest first.
	inFlight indexHeap
	// sinceExit lists, by process or owner, the grants that its next exit ends. It has an entry only
	// for those that ever exit.
	sinceExit map[nameID][]int32
	// depth counts the re-entrant acquires of a grant.
	depth map[int32]int
	// beneath is the grant that a holder keeps while it takes another permit or the other mode.
	beneath map[int32]int32
}

// linkOperations links the operations under both answers to Reading.Counts.
func (l *Log) linkOperations() {
	l.countedLinks = l.link(true)
	l.plainLinks = l.countedLinks
	if slices.ContainsFunc(l.countedLinks, func(k link) bool { return k.inner }) {
		l.plainLinks = l.link(false)
	}
}

func (l *Log) linksFor(r Reading) []link {
	if r.Counts {
		return l.countedLinks
	}
	return l.plainLinks
}

// link finds the grant of each operation: the last acquire of its lock by its owner, or else by its
// process. A successful extension proves a grant even if the acquire is missing or timed out.
func (l *Log) link(counts bool) []link {
	k := linker{
		Log: l, links: make([]link, len(l.operations)), counts: counts, changedHands: make([]bool, len(l.names)),
		newest: l.indexByName(), newestMutex: l.indexByName(), sinceExit: map[nameID][]int32{},
		latestOfAny: l.indexByName(), inFlight: indexHeap{compare: func(a, b int) int { return l.compareGrantTimes(int32(a), int32(b)) }},
		latest: newGrantsByHolder(len(l.names)), depth: map[int32]int{}, beneath: map[int32]int32{},
	}
	for i := range l.operations {
		if o := &l.operations[i]; o.verb == exit {
			k.sinceExit[o.process] = nil
		}
	}
	for i := range l.operations {
		k.next(int32(i), &l.operations[i])
	}
	return k.links
}

func (k *linker) next(i int32, o *operation) {
	k.advanceTo(o.from)
	grant := k.grantOf(o)
	k.links[i] = link{grant: grant, end: none}
	switch {
	case o.verb == acquire, o.grants() && (grant == none || k.operations[grant].outcome != succeeded):
		k.acquire(i, o, grant)
	case o.verb == exit:
		for _, held := range k.sinceExit[o.process] {
			k.end(held, i)
		}
		k.sinceExit[o.process] = nil
	case grant == none:
	case o.verb == release && o.outcome == succeeded && k.depth[grant] > 0:
		k.depth[grant]--
		k.links[i].inner = true
	case o.verb == release && k.counts && k.mayUndoOlderAcquire(grant):
		k.links[i] = link{grant: none, end: none, inner: true}
	case o.verb == release, o.verb == extend && o.outcome == failed:
		k.end(grant, i)
		if outer, ok := k.beneath[grant]; ok && k.isOpen(outer) && !k.isOpen(k.latestOf(o)) {
			k.setLatest(outer)
		}
	}
}

// mayUndoOlderAcquire reports whether a released grant may have been inside a hold from before the log.
func (k *linker) mayUndoOlderAcquire(grant int32) bool {
	end := k.links[grant].end
	return end != none && k.operations[end].verb == release && !k.changedHands[k.operations[grant].lock]
}

// acquire links acquire i, given the previous grant of the same holder.
func (k *linker) acquire(i int32, o *operation, previous int32) {
	believes := k.isOpen(previous) && k.operations[previous].lock == o.lock
	stillHolds := believes && !k.overtaken(previous)
	switch {
	case !believes || o.outcome != succeeded:
	case o.permits > 1 || stillHolds && o.isMutex() != k.operations[previous].isMutex():
		k.beneath[i] = previous
	case stillHolds:
		if k.counts {
			k.depth[previous]++
		}
		return
	case k.operations[previous].process == o.process:
		k.end(previous, i)
	}
	k.links[i].grant = i
	if o.outcome == failed || o.outcome != succeeded && stillHolds {
		return
	}
	k.setLatest(i)
	for _, who := range [...]nameID{o.owner, o.process} {
		if grants, exits := k.sinceExit[who]; exits && who != 0 {
			k.sinceExit[who] = append(grants, i)
		}
	}
	if o.outcome == succeeded {
		heap.Push(&k.inFlight, int(i))
	}
}

// advanceTo takes in the grants that were made before a time. A blocking acquire may be granted long
// after others that were requested later.
func (k *linker) advanceTo(now int64) {
	for k.inFlight.Len() > 0 && k.operations[k.inFlight.items[0]].to < now {
		grant := int32(heap.Pop(&k.inFlight).(int))
		o := &k.operations[grant]
		if previous := k.newest[o.lock]; previous != none && k.operations[previous].process != o.process {
			k.changedHands[o.lock] = true
		}
		if k.newest[o.lock] = grant; o.isMutex() {
			k.newestMutex[o.lock] = grant
		}
	}
}

func (l *Log) compareGrantTimes(a, b int32) int {
	return cmp.Or(cmp.Compare(l.operations[a].to, l.operations[b].to), cmp.Compare(a, b))
}

// overtaken reports whether a conflicting grant was made after this one.
func (k *linker) overtaken(grant int32) bool {
	o := &k.operations[grant]
	newest := k.newestMutex[o.lock]
	if o.isMutex() {
		newest = k.newest[o.lock]
	}
	return newest != none && k.operations[newest].to > o.to
}

func (k *linker) isOpen(grant int32) bool {
	return grant != none && k.links[grant].end == none && k.operations[grant].outcome == succeeded
}

func (k *linker) end(grant, by int32) {
	if k.links[grant].end == none {
		k.links[grant].end = by
	}
}

func (k *linker) setLatest(grant int32) {
	o := &k.operations[grant]
	for _, who := range [...]nameID{o.owner, o.process} {
		if who == 0 {
			continue
		}
		if previous := k.latestOfAny[who]; previous != none && k.operations[previous].lock != o.lock {
			k.latest.set(holder{k.operations[previous].lock, who}, previous)
		}
		k.latestOfAny[who] = grant
	}
}

// grantOf returns the grant that o refers to. A holder of both modes releases the one it names.
func (k *linker) grantOf(o *operation) int32 {
	grant := k.latestOf(o)
	if outer, ok := k.beneath[grant]; ok && o.mode != 0 && k.isOpen(outer) && (o.mode == shared) != (k.operations[grant].mode == shared) {
		return outer
	}
	return grant
}

func (k *linker) latestOf(o *operation) int32 {
	for _, who := range [...]nameID{o.owner, o.process} {
		if who == 0 {
			continue
		}
		if grant := k.latestOfAny[who]; grant != none && (o.lock == 0 || o.lock == k.operations[grant].lock) {
			return grant
		}
		if grant, ok := k.latest.get(holder{o.lock, who}); ok {
			return grant
		}
	}
	return none
}
