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
	turnWorth   = 100 * time.Millisecond
	// maxSnapshots bounds the processes that are kept.
	maxSnapshots   = 24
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
	x.bootstrap, x.native = n.Bootstrap, true
	x.launcher, x.maxParallel = &snapshots{parent: parent, enabled: x.reuse, kept: map[*turn]*snapshot{}}, nativeParallel
	return x, nil
}

// snapshots is the launcher of a native program. It keeps forks at some turns of the
// cache, and begins a process as a fork of the last one on its path.
type snapshots struct {
	parent   *parent
	enabled  bool
	launched atomic.Int64

	mu   sync.Mutex
	kept map[*turn]*snapshot
	// floor is the rank of the last snapshot that was dropped. It ages the others, as in the GreedyDual policy.
	floor time.Duration
}

type snapshot struct {
	*fork
	// cost is the CPU time that it saves. The lowest rank is dropped first.
	cost, rank time.Duration
}

func (s *snapshots) proven() bool { return s.launched.Load() >= uncachedProcesses }

func (s *snapshots) launch(first start, skipped []step) (process, []step, error) {
	s.launched.Add(1)
	f, rest, err := s.resume(skipped)
	if f == nil && err == nil {
		f, err = s.parent.boot(first)
	}
	if err != nil {
		return nil, nil, err
	}
	return &resumable{fork: f, snapshots: s}, rest, nil
}

// resume forks the last snapshot on a path, if there is one, and returns the steps after it.
func (s *snapshots) resume(path []step) (f *fork, rest []step, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, step := range slices.Backward(path) {
		if last := s.kept[step.next]; last != nil {
			last.rank = s.floor + last.cost
			f, err = last.duplicate()
			return f, path[i+1:], err
		}
	}
	return nil, path, nil
}

func (s *snapshots) keep(at *turn, f *fork, cost time.Duration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.kept[at] != nil {
		return nil
	}
	twin, err := f.duplicate()
	if err != nil {
		return err
	}
	if len(s.kept) == maxSnapshots {
		byRank := func(a, b *turn) int { return cmp.Compare(s.kept[a].rank, s.kept[b].rank) }
		least := slices.MinFunc(slices.Collect(maps.Keys(s.kept)), byRank)
		s.floor = s.kept[least].rank
		s.kept[least].end()
		delete(s.kept, least)
	}
	s.kept[at] = &snapshot{twin, cost, s.floor + cost}
	return nil
}

func (s *snapshots) close() error {
	for _, kept := range s.kept {
		kept.end()
	}
	return s.parent.close()
}

// resumable is a running process that leaves snapshots on its way.
type resumable struct {
	*fork
	snapshots *snapshots
	// saved is its CPU time at its last snapshot.
	saved time.Duration
}

func (p *resumable) reached(t *turn, branches bool) error {
	// The answers to other requests rarely differ.
	if !p.snapshots.enabled || !slices.Contains([]string{"wall", "wait", "write", "read"}, t.Op) {
		return nil
	}
	used, err := p.cpuTime()
	if cost := used - p.saved; err == nil && (cost >= turnWorth || branches && cost >= branchWorth) {
		if err = p.snapshots.keep(t, p.fork, cost); err == nil {
			p.saved, err = p.cpuTime()
		}
	}
	return err
}
