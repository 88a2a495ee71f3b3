package read

import "locksim/internal/logs/oplog"

// checkPermits warns if the records of a semaphore disagree about its capacity.
func (r *reader) checkPermits() {
	declared := map[oplog.NameID]int32{}
	for _, o := range r.log.Operations {
		if o.Permits == 0 || o.Verb != oplog.Acquire {
			continue
		}
		if other := declared[o.Lock]; other != 0 && other != o.Permits {
			r.log.Unreliable = true
			r.warn("Records of one semaphore give both %d and %d permits. The largest number is taken as its capacity.", other, o.Permits)
			return
		}
		declared[o.Lock] = o.Permits
	}
}
