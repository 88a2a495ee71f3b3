package audit

import (
	"cmp"
	"fmt"
	"time"

	"locksim/internal/logs/oplog"
	"locksim/internal/logs/read"
)

// maxRemarks is how many remarks are spelled out. The rest are counted.
const maxRemarks = 5

// Remarks describes suspicious writes that no verdict covers: those with an unknown outcome, and
// those made without a lock while another process held the one that guards the resource.
func Remarks(l *read.Log) []string {
	if !l.Has(oplog.Write) {
		return nil
	}
	var remarks []string
	count := 0
	remark := func(o *oplog.Operation, problem string) {
		if count++; count <= maxRemarks {
			resource := cmp.Or(l.Names[o.Resource], "the data")
			remarks = append(remarks, fmt.Sprintf("%s wrote %s at %.3f %s",
				l.Names[o.Process], resource, time.Duration(o.From).Seconds(), problem))
		}
	}
	links := l.Links(false)
	guardOf, newestGrant := map[oplog.NameID]oplog.NameID{}, map[oplog.NameID]int32{}
	for i := range l.Operations {
		o, grant := &l.Operations[i], links[i].Grant
		if grant == int32(i) && o.Outcome == oplog.Succeeded {
			newestGrant[o.Lock] = grant
		}
		if o.Verb != oplog.Write {
			continue
		}
		if grant != oplog.None {
			guardOf[o.Resource] = l.Operations[grant].Lock
		}
		if o.Outcome == oplog.Indeterminate || o.Outcome == oplog.Invoked {
			remark(o, "with an unknown outcome. A retry may have applied it twice, which no lock prevents.")
		}
		lock, guarded := guardOf[o.Resource]
		isUnlocked := grant == oplog.None && o.Outcome == oplog.Succeeded
		if other, taken := newestGrant[lock]; guarded && taken && isUnlocked && heldThroughout(l, other, links[other].End, o) {
			remark(o, "without a lock, while "+l.Names[l.Operations[other].Process]+" held it.")
		}
	}
	if count > maxRemarks {
		remarks = append(remarks, fmt.Sprintf("The log has %d more such writes.", count-maxRemarks))
	}
	return remarks
}

// heldThroughout reports whether another process held a grant for the whole duration of o.
func heldThroughout(l *read.Log, grant, end int32, o *oplog.Operation) bool {
	acquired := &l.Operations[grant]
	return acquired.Process != o.Process && acquired.To <= o.From && (end == oplog.None || l.Operations[end].From >= o.To)
}
