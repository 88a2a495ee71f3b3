package oplog

import (
	"cmp"
	"slices"

	"locksim/internal/logs/indexheap"
)

// None is the index of an operation that does not exist.
const None = int32(-1)

// Link relates an operation to others, by their indexes.
type Link struct {
	// Grant is the acquire that the operation refers to. An acquire that opens a grant refers to
	// itself, and a re-entrant one to the first.
	Grant int32
	// End, of a grant, is the operation after which its process no longer believes in it: a
	// release, a refused extension, an exit, or a new acquire that replaces it.
	End int32
	// Inner marks a release that only undoes a re-entrant acquire, or one from before the log.
	Inner bool
}

// linker finds the links in one pass over the operations.
type linker struct {
	*Log
	links []Link
	// counts is the argument of Links.
	counts bool
	// latestOfAny is, by process or owner, its last grant. latest holds its last of each other lock.
	latest      grantsByHolder
	latestOfAny []int32
	// newest and newestMutex are, by lock, the last grant and the last exclusive one.
	newest, newestMutex []int32
	// changedHands reports, by lock, that more than one process has been granted it.
	changedHands []bool
	// inFlight holds the grants that have been requested but not yet made, earliest first.
	inFlight *indexheap.Heap
	// sinceExit lists, by process or owner, the grants that its next exit ends. It has an entry only
	// for those that ever exit.
	sinceExit map[NameID][]int32
	// depth counts the re-entrant acquires of a grant.
	depth map[int32]int
	// beneath is the grant that a holder keeps while it takes another permit or the other mode.
	beneath map[int32]int32
}

// LinkOperations links the operations for both results of [Log.Links].
func (l *Log) LinkOperations() {
	l.countedLinks = l.link(true)
	l.plainLinks = l.countedLinks
	if slices.ContainsFunc(l.countedLinks, func(k Link) bool { return k.Inner }) {
		l.plainLinks = l.link(false)
	}
}

// Links returns the link of each operation. With counts, each re-entrant acquire needs its own release;
// without, one release undoes them all.
func (l *Log) Links(counts bool) []Link {
	if counts {
		return l.countedLinks
	}
	return l.plainLinks
}

// link finds the grant of each operation: the last acquire of its lock by its owner, or else by its
// process. A successful extension proves a grant even if the acquire is missing or timed out.
func (l *Log) link(counts bool) []Link {
	k := linker{
		Log: l, links: make([]Link, len(l.Operations)), counts: counts, changedHands: make([]bool, len(l.Names)),
		newest: l.IndexByName(), newestMutex: l.IndexByName(), sinceExit: map[NameID][]int32{},
		latestOfAny: l.IndexByName(), inFlight: indexheap.New(func(a, b int) int { return l.CompareGrantTimes(int32(a), int32(b)) }),
		latest: newGrantsByHolder(len(l.Names)), depth: map[int32]int{}, beneath: map[int32]int32{},
	}
	for i := range l.Operations {
		if o := &l.Operations[i]; o.Verb == Exit {
			k.sinceExit[o.Process] = nil
		}
	}
	for i := range l.Operations {
		k.next(int32(i), &l.Operations[i])
	}
	return k.links
}

func (k *linker) next(i int32, o *Operation) {
	k.advanceTo(o.From)
	grant := k.grantOf(o)
	k.links[i] = Link{Grant: grant, End: None}
	switch {
	case o.Verb == Acquire, o.Grants() && (grant == None || k.Operations[grant].Outcome != Succeeded):
		k.acquire(i, o, grant)
	case o.Verb == Exit:
		for _, held := range k.sinceExit[o.Process] {
			k.end(held, i)
		}
		k.sinceExit[o.Process] = nil
	case grant == None:
	case o.Verb == Release && o.Outcome == Succeeded && k.depth[grant] > 0:
		k.depth[grant]--
		k.links[i].Inner = true
	case o.Verb == Release && k.counts && k.mayUndoOlderAcquire(grant):
		k.links[i] = Link{Grant: None, End: None, Inner: true}
	case o.Verb == Release, o.Verb == Extend && o.Outcome == Failed:
		k.end(grant, i)
		if outer, ok := k.beneath[grant]; ok && k.isOpen(outer) && !k.isOpen(k.latestOf(o)) {
			k.setLatest(outer)
		}
	}
}

// mayUndoOlderAcquire reports whether a released grant may have been inside a hold from before the log.
func (k *linker) mayUndoOlderAcquire(grant int32) bool {
	end := k.links[grant].End
	return end != None && k.Operations[end].Verb == Release && !k.changedHands[k.Operations[grant].Lock]
}

// acquire links acquire i, given the previous grant of the same holder.
func (k *linker) acquire(i int32, o *Operation, previous int32) {
	believes := k.isOpen(previous) && k.Operations[previous].Lock == o.Lock
	stillHolds := believes && !k.overtaken(previous)
	switch {
	case !believes || o.Outcome != Succeeded:
	case o.Permits > 1 || stillHolds && o.IsMutex() != k.Operations[previous].IsMutex():
		k.beneath[i] = previous
	case stillHolds:
		if k.counts {
			k.depth[previous]++
		}
		return
	case k.Operations[previous].Process == o.Process:
		k.end(previous, i)
	}
	k.links[i].Grant = i
	if o.Outcome == Failed || o.Outcome != Succeeded && stillHolds {
		return
	}
	k.setLatest(i)
	for _, who := range [...]NameID{o.Owner, o.Process} {
		if grants, exits := k.sinceExit[who]; exits && who != 0 {
			k.sinceExit[who] = append(grants, i)
		}
	}
	if o.Outcome == Succeeded {
		k.inFlight.Push(int(i))
	}
}

// advanceTo takes in the grants that were made before a time. A blocking acquire may be granted long
// after others that were requested later.
func (k *linker) advanceTo(now int64) {
	for k.inFlight.Len() > 0 && k.Operations[k.inFlight.Min()].To < now {
		grant := int32(k.inFlight.Pop())
		o := &k.Operations[grant]
		if previous := k.newest[o.Lock]; previous != None && k.Operations[previous].Process != o.Process {
			k.changedHands[o.Lock] = true
		}
		if k.newest[o.Lock] = grant; o.IsMutex() {
			k.newestMutex[o.Lock] = grant
		}
	}
}

// CompareGrantTimes orders two grants by when they were made, rather than requested.
func (l *Log) CompareGrantTimes(a, b int32) int {
	return cmp.Or(cmp.Compare(l.Operations[a].To, l.Operations[b].To), cmp.Compare(a, b))
}

// overtaken reports whether a conflicting grant was made after this one.
func (k *linker) overtaken(grant int32) bool {
	o := &k.Operations[grant]
	newest := k.newestMutex[o.Lock]
	if o.IsMutex() {
		newest = k.newest[o.Lock]
	}
	return newest != None && k.Operations[newest].To > o.To
}

func (k *linker) isOpen(grant int32) bool {
	return grant != None && k.links[grant].End == None && k.Operations[grant].Outcome == Succeeded
}

func (k *linker) end(grant, by int32) {
	if k.links[grant].End == None {
		k.links[grant].End = by
	}
}

func (k *linker) setLatest(grant int32) {
	o := &k.Operations[grant]
	for _, who := range [...]NameID{o.Owner, o.Process} {
		if who == 0 {
			continue
		}
		if previous := k.latestOfAny[who]; previous != None && k.Operations[previous].Lock != o.Lock {
			k.latest.set(holder{k.Operations[previous].Lock, who}, previous)
		}
		k.latestOfAny[who] = grant
	}
}

// grantOf returns the grant that o refers to. A holder of both modes releases the one it names.
func (k *linker) grantOf(o *Operation) int32 {
	grant := k.latestOf(o)
	if outer, ok := k.beneath[grant]; ok && o.Mode != 0 && k.isOpen(outer) && (o.Mode == Shared) != (k.Operations[grant].Mode == Shared) {
		return outer
	}
	return grant
}

func (k *linker) latestOf(o *Operation) int32 {
	for _, who := range [...]NameID{o.Owner, o.Process} {
		if who == 0 {
			continue
		}
		if grant := k.latestOfAny[who]; grant != None && (o.Lock == 0 || o.Lock == k.Operations[grant].Lock) {
			return grant
		}
		if grant, ok := k.latest.get(holder{o.Lock, who}); ok {
			return grant
		}
	}
	return None
}
