package redis

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"locksim/clock"
	"locksim/faults"
	"locksim/history"
	"locksim/models/option"
	"locksim/sim"
)

// Persistence is how a node keeps its keys over a restart: the append-only file
// and when it is synced to the disk (appendfsync), or snapshots.
type Persistence = option.OneOf[persistenceWords]

// The ways to persist.
const (
	// None keeps nothing: a restarted node is empty.
	None Persistence = iota
	// EverySec writes each change before it is answered, and syncs once in each second
	// of the node's wall clock: with the first change in it, and what was written after
	// that as the next second begins. A process that is killed loses nothing. A loss of
	// power loses what was written since the last sync: nothing on a server that has
	// only a lock to keep, and on one where others write too all that is younger than
	// the second. It is the default of appendonly yes.
	EverySec
	// Always syncs each change before it is answered. It loses nothing.
	Always
	// Snapshot saves all data now and then (RDB), as Redis does unless it is told otherwise:
	// an hour after the last time if anything has changed, after 5 minutes with 100 changes,
	// after a minute with 10 000. Any crash takes it back to that: locks that were taken
	// since are lost, and those that were released are back. The run begins just after one.
	Snapshot
)

type persistenceWords struct{}

func (persistenceWords) Words() []string { return []string{"none", "everysec", "always", "snapshot"} }

// log takes down a command that has changed something. The journal is the append-only
// file, where there is one, and what a replica is sent that asks for everything.
func (n *Node) log(x *execution) {
	g := n.group
	if n.config.Persistence == None && len(g.replicas) == 0 {
		return
	}
	n.save()
	x.told = true
	n.journal = append(n.journal, *x)
	n.fsyncs.dirty = true
	if n.serves() && len(g.replicas) > 0 {
		g.sent++
		n.send(&message{name: x.name, at: g.sent, changes: []execution{*x}}, g.replicas...)
	}
}

// Crash cuts the append-only file to what a crash at this instant leaves of it, and the
// data to what that says: what an unsynced change had replaced or deleted is back. It is a
// method of faults.Restarter.
func (n *Node) Crash(_ *sim.Server, how faults.Crash) string {
	before := maps.Clone(n.keys)
	n.save()
	n.settle()
	n.journal = n.journal[:n.surviving(how)]
	n.fsyncs, n.stall = fsyncs{synced: len(n.journal)}, stall{until: n.stall.until}
	n.ready, n.unblocked = nil, nil
	n.sessions, n.blocked, n.notifications = nil, nil, ""
	n.load()
	n.have = -1 // nothing of what its primary has sent
	// The kernel of a machine whose process was killed closes its connections; from one
	// without power nothing comes.
	n.connected = n.connected && how == faults.PowerLoss
	lost := 0
	if n.serves() {
		lost = n.lose(n, before, n.keys, history.FreedRestart)
	}
	switch {
	case n.config.Persistence == None:
		return "restarted empty"
	case lost > 0:
		return "restarted without the last " + count(lost)
	}
	old := 0
	for key, i := range n.keys {
		if !i.same(before[key]) {
			old++
		}
	}
	if old > 0 {
		return "restarted with " + count(old) + " that it no longer had"
	}
	return "restarted with everything"
}

// Restarted loads the append-only file at the instant at which the node is back:
// one that expires by its monotonic clock makes remaining times of the dates
// there by what its wall clock shows now. It is a method of faults.Restarter.
func (n *Node) Restarted(*sim.Server) string {
	n.restarted = n.date(clock.Wall)
	n.load()
	n.fsyncs.second = n.second()
	if n.serves() {
		n.group.begin()
		n.sendAll(n.group.replicas...)
	} else if n.follows() {
		n.report(psync, 0)
		n.beat()
	}
	if len(n.keys) == 0 {
		return "back up"
	}
	return "back up with " + count(len(n.keys))
}

// load executes the journal.
func (n *Node) load() {
	n.empty()
	for i := range n.journal {
		n.execute(&n.journal[i])
	}
}

// surviving is how many entries of the journal outlive a crash.
func (n *Node) surviving(how faults.Crash) int {
	switch {
	case n.config.Persistence == None:
		return 0
	case how == faults.Kill && n.config.Persistence != Snapshot && n.stall.hung: // what came later was in a buffer
		return n.stall.written
	case how == faults.Kill && n.config.Persistence != Snapshot:
		return len(n.journal)
	}
	return n.fsyncs.synced
}

// fsyncs is how far the journal is on the disk. Each sync of an append-only file is recorded
// (history.Fsync): it is what the file costs. Real Redis syncs once for all commands of one
// turn of its event loop; here a command is a turn.
type fsyncs struct {
	dirty  bool  // the command that is being served has written
	synced int   // how many entries of the journal are on the disk
	second int64 // of the wall clock, at the last sync or snapshot
	next   sim.Alarm
}

// synced is the end of a command: what it wrote is in the file, and is synced when that is
// due.
func (n *Node) synced() {
	wrote := n.fsyncs.dirty
	n.fsyncs.dirty = false
	if !wrote {
		return
	}
	n.delay()
	n.settle()
	if n.config.Persistence == EverySec && !n.stall.hung && n.fsyncs.synced < len(n.journal) {
		n.fsyncs.next.Cancel()
		n.fsyncs.next = n.server.Machine().SetAlarm(clock.Wall, time.Duration(n.fsyncs.second+1)*time.Second-Epoch, n.settle)
	}
}

// settle syncs what has been written, where that is due: with always at once, with everysec
// in a second that is later than that of the last sync (flushAppendOnlyFile in aof.c, Redis
// 7.0.15).
func (n *Node) settle() {
	if n.fsyncs.synced < len(n.journal) && (n.config.Persistence == Always || n.config.Persistence == EverySec && n.second() > n.fsyncs.second) {
		if n.stalled() > 0 {
			n.hang()
			return
		}
		n.fsync()
	}
}

// save makes up for the snapshots that have been due since the last change (serverCron in
// server.c, and the default of save).
func (n *Node) save() {
	changes := len(n.journal) - n.fsyncs.synced
	if n.config.Persistence != Snapshot || changes == 0 {
		return
	}
	after := int64(3600)
	switch {
	case changes >= 10_000:
		after = 60
	case changes >= 100:
		after = 300
	}
	// The last change may have come when it was high time.
	if due := max(n.fsyncs.second+after+1, n.journal[len(n.journal)-1].date/1000); n.second() >= due {
		n.fsyncs.synced, n.fsyncs.second = len(n.journal), due
	}
}

func (n *Node) fsync() {
	n.fsyncs = fsyncs{synced: len(n.journal), second: n.second()}
	if n.config.Persistence != Snapshot {
		n.server.Record(history.Event{Kind: history.Fsync})
	}
}

// second is a second of the node's wall clock.
func (n *Node) second() int64 { return n.date(clock.Wall) / 1000 }

// lose records on the node to the keys of before that after does not hold, and
// counts them. One whose term was over by the clock of n, where nobody had
// noticed, is recorded there as expired and does not count.
func (n *Node) lose(to *Node, before, after map[string]item, why string) int {
	now, lost := n.now(), 0
	for _, key := range slices.Sorted(maps.Keys(before)) {
		i := before[key]
		if kept, ok := after[key]; ok && kept.same(i) {
			continue
		}
		if i.over(now) {
			n.free(key, i, history.FreedExpired, "")
			continue
		}
		lost++
		to.free(key, i, why, "")
	}
	return lost
}

func count(keys int) string {
	if keys == 1 {
		return "1 key"
	}
	return fmt.Sprintf("%d keys", keys)
}
