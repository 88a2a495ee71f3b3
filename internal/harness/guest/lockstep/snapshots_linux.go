package lockstep

import (
	"cmp"
	"context"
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
	x.commands, x.worker = newCommands(x, parent), n.workerStart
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

// proven takes the two copies of a bracket for proof, unless they never agree.
func (s *snapshots) proven() bool {
	booted := s.booted.Load()
	return booted >= uncachedProcesses || booted >= freshProcesses && s.shifts.limit(allReadings) > 0
}

func (s *snapshots) launch(first start, skipped []step) (process, []step, error) {
	p, rest, err := s.resume(skipped)
	if p == nil {
		s.booted.Add(1)
		p = &resumable{snapshots: s, booting: true}
		p.fork, err = s.parent.boot(first)
	}
	if err != nil {
		return nil, nil, err
	}
	return p, rest, nil
}

// resume forks the last snapshot on a path, if there is one, and returns the steps after it.
func (s *snapshots) resume(path []step) (p *resumable, rest []step, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, step := range slices.Backward(path) {
		later := s.later.use(step.next)
		if last := cmp.Or(later, s.boots.use(step.next)); last != nil {
			p = &resumable{snapshots: s, latest: later}
			p.fork, err = last.duplicate()
			return p, path[i+1:], err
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
	added, onto := &snapshot{fork: twin, earlier: p.latest, cost: cost}, &s.boots
	if !p.booting {
		p.latest, onto = added, &s.later
	}
	if dropped := onto.add(at, added); dropped != nil {
		dropped.end()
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
	// latest is the last of the later snapshots on its path, or nil.
	latest *snapshot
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
