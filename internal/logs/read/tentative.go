package read

import (
	"slices"

	"locksim/internal/logs/oplog"
)

// Two events say less than they seem to. "Waiting for lock" may repeat an attempt that is under way,
// and "failed to renew lock" without an error may be a timeout. The other records of the process decide.

func (r *reader) markIfTentative(v view, name string, named event, e *entry) {
	switch {
	case named == acquiring && e.Outcome == oplog.Invoked:
		e.tentative = slices.Contains(waitEvents, eventKey(name))
	case named == notRenewed && e.Outcome == oplog.Failed:
		e.tentative = negativeKey.MatchString(name) && v.errorText() == ""
	}
	r.hasTentative = r.hasTentative || e.tentative
}

type lockUser struct{ lock, process oplog.NameID }

func (e *entry) isWait() bool { return e.tentative && e.Verb == oplog.Acquire }

// resolveTentative drops the waits that repeat an invocation. A failed renewal becomes one with an
// unknown outcome if the next one succeeds. It needs the entries in order of time.
func (r *reader) resolveTentative() {
	if !r.hasTentative {
		return
	}
	// isWait holds the acquires under way, and failures the failed renewals in a row.
	isWait, failures := map[lockUser]bool{}, map[lockUser][]int{}
	kept := r.entries[:0]
	for _, e := range r.entries {
		h := lockUser{e.Lock, e.Process}
		switch {
		case e.Verb == oplog.Acquire && e.Outcome == oplog.Invoked:
			if wait, pending := isWait[h]; pending && (wait || e.tentative) {
				r.log.Lines++
				continue
			}
			isWait[h] = e.tentative
		case e.Verb == oplog.Extend && e.tentative:
			failures[h] = append(failures[h], len(kept))
		case e.Verb == oplog.Extend && e.Outcome == oplog.Succeeded:
			for _, i := range failures[h] {
				kept[i].Outcome = oplog.Indeterminate
			}
			delete(failures, h)
		case e.Verb == oplog.Acquire || e.Verb == oplog.Release:
			delete(isWait, h)
			delete(failures, h)
		}
		kept = append(kept, e)
	}
	r.entries = kept
}
