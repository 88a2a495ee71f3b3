package logbook

import "slices"

// Two events say less than they seem to. "Waiting for lock" may repeat an attempt that is under way,
// and "failed to renew lock" without an error may be a timeout. The other records of the process decide.

func (r *reader) markIfTentative(v view, name string, named event, e *entry) {
	switch {
	case named == event{acquire, invoked} && e.outcome == invoked:
		e.tentative = slices.Contains(waitEvents, eventKey(name))
	case named == event{extend, failed} && e.outcome == failed:
		e.tentative = negativeKey.MatchString(name) && v.errorText() == ""
	}
	r.hasTentative = r.hasTentative || e.tentative
}

func (e *entry) isWait() bool { return e.tentative && e.verb == acquire }

// resolveTentative drops the waits that repeat an invocation. A failed renewal becomes one with an
// unknown outcome if the next one succeeds. It needs the entries in order of time.
func (r *reader) resolveTentative() {
	if !r.hasTentative {
		return
	}
	// isWait holds the acquires under way, and failures the failed renewals in a row.
	isWait, failures := map[holder]bool{}, map[holder][]int{}
	kept := r.entries[:0]
	for _, e := range r.entries {
		h := holder{e.lock, e.process}
		switch {
		case e.verb == acquire && e.outcome == invoked:
			if wait, pending := isWait[h]; pending && (wait || e.tentative) {
				r.log.Lines++
				continue
			}
			isWait[h] = e.tentative
		case e.verb == extend && e.tentative:
			failures[h] = append(failures[h], len(kept))
		case e.verb == extend && e.outcome == succeeded:
			for _, i := range failures[h] {
				kept[i].outcome = indeterminate
			}
			delete(failures, h)
		case e.verb == acquire || e.verb == release:
			delete(isWait, h)
			delete(failures, h)
		}
		kept = append(kept, e)
	}
	r.entries = kept
}
