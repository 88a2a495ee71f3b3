package lockstep

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// shelf holds a bounded number of snapshots, by the GreedyDual policy with frequencies.
type shelf struct {
	limit int
	kept  map[*turn]*snapshot
	// floor is the rank of the last snapshot that was dropped. It ages the others.
	floor time.Duration
}

type snapshot struct {
	*fork
	// earlier is the last one before it on its path and its shelf, or nil.
	earlier *snapshot
	// cost is the CPU time that it saves over that one. The lowest rank is dropped first.
	cost, rank time.Duration
	// uses counts the processes that have begun here, up to maxUses.
	uses int
	// dropped means that it is no longer on its shelf.
	dropped bool
}

// maxUses bounds how long a snapshot outlasts its last use. Most are never used, and must not push out the few that most runs need.
const maxUses = 8

// use returns the snapshot at a turn, or nil. The places where earlier runs have parted from its path stay
// valuable too: the next run may part there again, and the way to them may be most of a boot.
func (s *shelf) use(at *turn) *snapshot {
	found := s.kept[at]
	if found != nil {
		found.uses = min(found.uses+1, maxUses)
	}
	for on, parting := found, found; on != nil; on = on.earlier {
		if on.uses > 0 {
			parting, on.rank = on, s.floor
		}
		parting.rank += on.cost * time.Duration(1+parting.uses) // Those in between will age and be dropped.
	}
	return found
}

// add keeps a snapshot, and returns the one that has to make room for it, or nil.
func (s *shelf) add(at *turn, added *snapshot) (dropped *snapshot) {
	if len(s.kept) == s.limit {
		byRank := func(a, b *turn) int { return cmp.Compare(s.kept[a].rank, s.kept[b].rank) }
		least := slices.MinFunc(slices.Collect(maps.Keys(s.kept)), byRank)
		dropped = s.kept[least]
		s.floor, dropped.dropped = max(s.floor, dropped.rank), true
		delete(s.kept, least)
	}
	added.rank, s.kept[at] = s.floor+added.cost, added
	for _, each := range s.kept { // Each now also saves what those before it have saved.
		for each.earlier != nil && each.earlier.dropped {
			gone := each.earlier
			each.earlier, each.cost = gone.earlier, each.cost+gone.cost
		}
	}
	return dropped
}
