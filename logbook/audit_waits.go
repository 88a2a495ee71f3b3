package logbook

import (
	"fmt"
	"sort"
	"strings"
)

// maxCycle is the longest past wait cycle that is followed, which keeps a long log linear.
const maxCycle = 64

// longWait is a time of at least suspiciousWait in which a process was blocked in an acquire.
type longWait struct {
	process, lock nameID
	from, to      int64
}

// auditWaits looks for wait cycles that an exit ended, as when a liveness probe kills a deadlocked
// pod. The progress verdict only sees the waits that are open when the log ends.
func (a *auditor) auditWaits() {
	if !a.has(exit) {
		return
	}
	waitsOf := map[nameID][]longWait{}
	var killed []longWait
	for i := range a.operations {
		switch o := &a.operations[i]; {
		case o.verb == acquire && o.outcome == invoked:
			waitsOf[o.process] = append(waitsOf[o.process], longWait{o.process, o.lock, o.from, stillHeld})
		case o.verb == acquire && o.to-o.from >= int64(suspiciousWait):
			waitsOf[o.process] = append(waitsOf[o.process], longWait{o.process, o.lock, o.from, o.to})
		case o.verb == exit:
			if own := waitsOf[o.process]; len(own) > 0 && own[len(own)-1].to >= o.from {
				own[len(own)-1].to = o.from
				killed = append(killed, own[len(own)-1])
			}
		}
	}
	for _, w := range killed {
		if cycle := a.cycleBefore(w, waitsOf); cycle != nil {
			a.found.add(pastDeadlock, func() string { return a.describeCycle(cycle) })
		}
	}
}

// cycleBefore returns the waits that formed a cycle through last for its final suspiciousWait, or nil.
func (a *auditor) cycleBefore(last longWait, waitsOf map[nameID][]longWait) []longWait {
	from, to := last.to-int64(suspiciousWait), last.to
	for cycle := []longWait{last}; last.from <= from && len(cycle) <= maxCycle; {
		const nobody = 0 // A process may wait for itself.
		grant := a.rival(nobody, cycle[len(cycle)-1].lock, exclusive, to-1, from+1)
		if grant == none {
			return nil
		}
		process := a.operations[grant].process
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
		fmt.Fprintf(&text, "From %s %s waits for %s, which %s holds. ", seconds(w.from), a.names[w.process], a.lockName(w.lock), a.names[cycle[(i+1)%len(cycle)].process])
	}
	return fmt.Sprintf("%sAt %s %s exits.", &text, seconds(cycle[0].to), a.names[cycle[0].process])
}
