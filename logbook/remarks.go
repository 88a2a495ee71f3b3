package logbook

import (
	"cmp"
	"fmt"
	"time"
)

// maxRemarks is how many remarks are spelled out. The rest are counted.
const maxRemarks = 5

// Remarks describes suspicious writes that no verdict covers: those with an unknown outcome, and
// those made without a lock while another process held the one that guards the resource.
func (l *Log) Remarks() []string {
	if !l.has(write) {
		return nil
	}
	var remarks []string
	count := 0
	remark := func(o *operation, problem string) {
		if count++; count <= maxRemarks {
			resource := cmp.Or(l.names[o.resource], "the data")
			remarks = append(remarks, fmt.Sprintf("%s wrote %s at %.3f %s", l.names[o.process], resource, time.Duration(o.from).Seconds(), problem))
		}
	}
	links := l.plainLinks
	guardOf, newestGrant := map[nameID]nameID{}, map[nameID]int32{}
	for i := range l.operations {
		o, grant := &l.operations[i], links[i].grant
		if grant == int32(i) && o.outcome == succeeded {
			newestGrant[o.lock] = grant
		}
		if o.verb != write {
			continue
		}
		if grant != none {
			guardOf[o.resource] = l.operations[grant].lock
		}
		if o.outcome == indeterminate || o.outcome == invoked {
			remark(o, "with an unknown outcome. A retry may have applied it twice, which no lock prevents.")
		}
		lock, guarded := guardOf[o.resource]
		if other, taken := newestGrant[lock]; guarded && taken && grant == none && o.outcome == succeeded && l.heldThroughout(other, links[other].end, o) {
			remark(o, "without a lock, while "+l.names[l.operations[other].process]+" held it.")
		}
	}
	if count > maxRemarks {
		remarks = append(remarks, fmt.Sprintf("The log has %d more such writes.", count-maxRemarks))
	}
	return remarks
}

// heldThroughout reports whether another process held a grant for the whole duration of o.
func (l *Log) heldThroughout(grant, end int32, o *operation) bool {
	acquired := &l.operations[grant]
	return acquired.process != o.process && acquired.to <= o.from && (end == none || l.operations[end].from >= o.to)
}
