package runner

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
)

// A service takes seconds to boot, and milliseconds to do its work. If its runtime can fork, each copy therefore
// boots at the same time in every run, and the start time of a case delays only its [process.Trigger]. That comes
// [Case.Headway] after the start time, so a later start still means an equally later lock request.

const (
	// c2 boots late enough for c1 to have taken the lock first, if a case wants that. No two copies boot
	// in the same second or at the same fraction of one, because programs derive tokens from the time.
	SecondBoot, bootGap = 2137 * time.Millisecond, 1013 * time.Millisecond
	// FirstHeadway lets three copies boot and warm up, unless they wait for something meanwhile.
	FirstHeadway = 5 * time.Second
)

// UsualBoot returns when a copy boots, unless its case says otherwise.
func UsualBoot(client int) time.Duration {
	if client == 0 {
		return 0
	}
	return SecondBoot + time.Duration(client-1)*bootGap
}

// boot returns when a client's process starts, and how much later its trigger is due.
func (c Case) boot(client int, o *process.Options) (at, due time.Duration) {
	if c.Headway == 0 {
		return c.Starts[client], 0
	}
	if at = UsualBoot(client); client < len(c.Boots) {
		at = c.Boots[client]
	}
	triggered := c.Starts[client] + c.Headway - o.Lead
	if o.Title != "" && o.Trigger == process.AtStart {
		return triggered, 0
	}
	at = min(at, triggered)
	return at, triggered - at
}

// BootingAt returns the case with the boots of all its clients that much later.
func (c Case) BootingAt(delay time.Duration) Case {
	c.Boots = nil
	for i := range c.Starts {
		c.Boots = append(c.Boots, delay+UsualBoot(i))
	}
	return c
}

// sortProcesses puts the processes of a run into the order of their triggers, as if they had started then.
func (c Case) sortProcesses(log *evidence.Log) {
	start := map[string]time.Duration{}
	for i, at := range c.Starts {
		start[ClientName(i)] = at
	}
	slices.SortStableFunc(log.Processes, func(a, b *evidence.Process) int { return cmp.Compare(start[a.Name], start[b.Name]) })
}

// FirstBoots keeps two runs from booting the same copy side by side. The discovery boots only c1 and c2.
type FirstBoots struct {
	// first holds a *sync.Once for each greater number of copies.
	first sync.Map
}

// inTurn makes a run, but not while the first with as many copies is under way.
func (f *FirstBoots) inTurn(c Case, run func()) {
	once := sync.OnceFunc(run)
	if f != nil && len(c.Starts) > 2 {
		first, _ := f.first.LoadOrStore(len(c.Starts), &sync.Once{})
		first.(*sync.Once).Do(once)
	}
	once()
}
