package mongodb

import (
	"bytes"
	"strings"
	"time"

	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/walltime"
)

// A transaction locks a document by changing it. An update that stores what is there already locks nothing. The runs may not show
// that, since they begin with other values in the document.

// checkIdleUpdate reports a transaction that goes on to write after a first update of that kind.
func (d *driver) checkIdleUpdate(change sqldb.Report) {
	t := d.execution.transaction
	if t == nil {
		return
	}
	behaviours.CheckIf(t.mayLackLock, d.use(), idleUpdate)
	if !t.hasWritten {
		t.hasWritten, t.mayLackLock = true, mayChangeNothing(change)
	}
}

// mayChangeNothing reports whether an update has changed no more than times that a rival would store too.
func mayChangeNothing(change sqldb.Report) bool {
	if change.Old == nil || change.New == nil || len(change.New) < len(change.Old) {
		return false
	}
	for field, value := range change.New {
		if !bytes.Equal(value, change.Old[field]) && !isCoarseTime(strings.Trim(string(value), `"`)) {
			return false
		}
	}
	return true
}

func isCoarseTime(text string) bool {
	at, _ := walltime.Parse(text)
	return walltime.Is(text) && at%time.Second == 0
}
