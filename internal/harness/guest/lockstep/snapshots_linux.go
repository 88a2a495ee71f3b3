package lockstep

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"locksim/internal/harness/guest"
)

const (
	// A process is kept as a snapshot once it has computed for so long since its last one:
	// branchWorth where its dialogue leaves the known ones, and turnWorth anywhere.
	branchWorth = 10 * time.Millisecond
	turnWorth   = 250 * time.Millisecond
	// maxBoots and maxLater bound the snapshots that are the first on their path, and the others. The
	// former save the most time, but are seldom used while later ones are at hand.
	maxBoots       = 12
	maxLater       = 24
	nativeParallel = 4
)

// LoadNative prepares a native program. Processes are started when they are needed.
func LoadNative(ctx context.Context, n Native) (guest.Runtime, error) {
	x, err := newProgram(ctx, n.Command[0], n.Folder, n.Sources)
	if err != nil {
		return nil, err
	}
	parent, err := newParent(n, x.patience)
	if err != nil {
		return nil, err
	}
	x.bootstrap, x.skip, x.native, x.forks, x.aside = n.Bootstrap, n.Skip, true, true, n.Aside
	if x.reuse {
		x.shifts = newShifts()
	}
	x.maxParallel = nativeParallel
	x.launcher = &snapshots{
		parent: parent, shifts: x.shifts,
		boots: shelf{limit: maxBoots, kept: map[*turn]*snapshot{}}, later: shelf{limit: maxLater, kept: map[*turn]*snapshot{}},
	}
	return x, nil
}

// snapshots is the launcher of a native program. It keeps forks at some turns of the
// cache, and begins a process as a fork of the last one on its path.
type snapshots struct {
	parent *parent
	// shifts is nil if nothing is to be reused.
	shifts *shifts
	booted atomic.Int64

	mu           sync.Mutex
	boots, later shelf
}

// shelf holds a bounded number of snapshots, by the GreedyDual policy.
type shelf struct {
	limit int
	kept  map[*turn]*snapshot
	// floor is the rank of the last snapshot that was dropped. It ages the others.
	floor time.Duration
}

type snapshot struct {
	*fork
	// cost is the CPU time that it saves. The lowest rank is dropped first.
	cost, rank time.Duration
}

// use returns the snapshot at a turn, or nil.
func (s *shelf) use(at *turn) *snapshot {
	found := s.kept[at]
	if found != nil {
		found.rank = s.floor + found.cost
	}
	return found
}

func (s *shelf) add(at *turn, f *fork, cost time.Duration) {
	if len(s.kept) == s.limit {
		byRank := func(a, b *turn) int { return cmp.Compare(s.kept[a].rank, s.kept[b].rank) }
		least := slices.MinFunc(slices.Collect(maps.Keys(s.kept)), byRank)
		s.floor = s.kept[least].rank
		s.kept[least].end()
		delete(s.kept, least)
	}
	s.kept[at] = &snapshot{f, cost, s.floor + cost}
}

// proven takes the two copies of a bracket for proof, unless they never agree.
func (s *snapshots) proven() bool {
	booted := s.booted.Load()
	return booted >= uncachedProcesses || booted >= freshProcesses && s.shifts.limit(allReadings) > 0
}

func (s *snapshots) launch(first start, skipped []step) (process, []step, error) {
	f, rest, err := s.resume(skipped)
	booting := f == nil && err == nil
	if booting {
		s.booted.Add(1)
		f, err = s.parent.boot(first)
	}
	if err != nil {
		return nil, nil, err
	}
	return &resumable{fork: f, snapshots: s, booting: booting}, rest, nil
}

// resume forks the last snapshot on a path, if there is one, and returns the steps after it.
func (s *snapshots) resume(path []step) (f *fork, rest []step, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, step := range slices.Backward(path) {
		if last := cmp.Or(s.later.use(step.next), s.boots.use(step.next)); last != nil {
			f, err = last.duplicate()
			return f, path[i+1:], err
		}
	}
	return nil, path, nil
}

func (s *snapshots) keep(at *turn, p *resumable, cost time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.boots.kept[at] != nil || s.later.kept[at] != nil {
		return nil
	}
	twin, err := p.duplicate()
	if err != nil {
		return err
	}
	if p.booting {
		s.boots.add(at, twin, cost)
	} else {
		s.later.add(at, twin, cost)
	}
	return nil
}

func (s *snapshots) close() error {
	for _, shelf := range []*shelf{&s.boots, &s.later} {
		for _, kept := range shelf.kept {
			kept.end()
		}
	}
	return s.parent.close()
}

// resumable is a running process that leaves snapshots on its way.
type resumable struct {
	*fork
	snapshots *snapshots
	// booting means that there is no snapshot on its path.
	booting bool
	// saved is its CPU time at its last snapshot.
	saved time.Duration
}

func (p *resumable) reached(t *turn, branches bool) error {
	if p.snapshots.shifts == nil || !t.mayBranch(branches) {
		return nil
	}
	used, err := p.cpuTime()
	if cost := used - p.saved; err == nil && (cost >= turnWorth || branches && cost >= branchWorth) {
		if err = p.snapshots.keep(t, p, cost); err == nil {
			p.booting = false
			p.saved, err = p.cpuTime()
		}
	}
	return err
}
