package audit

import (
	"fmt"
	"sort"
	"strings"

	"locksim/internal/logs/anomaly"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
)

// maxCycle is the longest past wait cycle that is followed, which keeps a long log linear.
const maxCycle = 64

// longWait is a time of at least SuspiciousWait in which a process was blocked in an acquire.
type longWait struct {
	process, lock oplog.NameID
	from, to      int64
}

// auditWaits looks for wait cycles that an exit ended, as when a liveness probe kills a deadlocked
// pod. The progress verdict only sees the waits that are open when the log ends.
func (a *auditor) auditWaits() {
	if !a.Has(oplog.Exit) {
		return
	}
	waitsOf := map[oplog.NameID][]longWait{}
	var killed []longWait
	for i := range a.Operations {
		switch o := &a.Operations[i]; {
		case o.Verb == oplog.Acquire && o.Outcome == oplog.Invoked:
			waitsOf[o.Process] = append(waitsOf[o.Process], longWait{o.Process, o.Lock, o.From, interpret.StillHeld})
		case o.Verb == oplog.Acquire && o.To-o.From >= int64(SuspiciousWait):
			waitsOf[o.Process] = append(waitsOf[o.Process], longWait{o.Process, o.Lock, o.From, o.To})
		case o.Verb == oplog.Exit:
			if own := waitsOf[o.Process]; len(own) > 0 && own[len(own)-1].to >= o.From {
				own[len(own)-1].to = o.From
				killed = append(killed, own[len(own)-1])
			}
		}
	}
	for _, w := range killed {
		if cycle := a.cycleBefore(w, waitsOf); cycle != nil {
			a.found.Add(anomaly.PastDeadlock, func() string { return a.describeCycle(cycle) })
		}
	}
}

// cycleBefore returns the waits that formed a cycle through last for its final SuspiciousWait, or nil.
func (a *auditor) cycleBefore(last longWait, waitsOf map[oplog.NameID][]longWait) []longWait {
	from, to := last.to-int64(SuspiciousWait), last.to
	for cycle := []longWait{last}; last.from <= from && len(cycle) <= maxCycle; {
		const nobody = 0 // A process may wait for itself.
		grant := a.rival(nobody, cycle[len(cycle)-1].lock, oplog.Exclusive, to-1, from+1)
		if grant == oplog.None {
			return nil
		}
		process := a.Operations[grant].Process
		if process == last.process {
			return cycle
		}
		own := waitsOf[process]
		n := sort.Search(len(own), func(n int) bool { return own[n].from > from })
		if n == 0 || own[n-1].to < to-a.skew {
			return nil
		}
		cycle = append(cycle, own[n-1])
	}
	return nil
}

func (a *auditor) describeCycle(cycle []longWait) string {
	var text strings.Builder
	for i, w := range cycle {
		fmt.Fprintf(&text, "From %s %s waits for %s, which %s holds. ",
			seconds(w.from), a.Names[w.process], a.LockName(w.lock), a.Names[cycle[(i+1)%len(cycle)].process])
	}
	return fmt.Sprintf("%sAt %s %s exits.", &text, seconds(cycle[0].to), a.Names[cycle[0].process])
}
