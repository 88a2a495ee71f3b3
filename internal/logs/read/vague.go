package read

import (
	"slices"
	"strings"

	"locksim/internal/logs/oplog"
)

// A record such as action=renew status=failed is vague: it may be about a lock, or a subscription.

// verbKeys holds the fields from which a log's operations were read.
type verbKeys struct {
	// ofGrants are those of the acquires that are certainly about a lock.
	ofGrants []string
	vague    []string
}

// markIfVague sets the provenance of a lock operation that has no lock, no f and no "lock" in its name.
func (r *reader) markIfVague(v view, e *entry, namesLock bool) {
	switch f, explicit := v.lookup(verbField); {
	case e.provenance != fromRecord || !e.UsesLock():
	case !explicit && !namesLock && e.Lock == 0:
		e.provenance = fromVagueRecord
		addOnce(&r.verbKeys.vague, f.Key)
	case e.Verb == oplog.Acquire:
		addOnce(&r.verbKeys.ofGrants, f.Key)
	}
}

// dropBusinessEvents drops the vague records of processes that log their grants in another way.
func (r *reader) dropBusinessEvents() {
	keys := r.verbKeys
	isNested := func(key string) bool { return strings.Contains(key, ".") }
	if i := slices.IndexFunc(keys.ofGrants, isNested); i >= 0 && (len(keys.ofGrants) > 1 || r.messages.read) {
		r.warn("Only some grants are in %q. If those lines quote the events of other processes, skip them with --event 'THEIR MESSAGE='.",
			keys.ofGrants[i])
	}
	if len(keys.vague) == 0 {
		return
	}
	if !slices.ContainsFunc(keys.vague, func(key string) bool { return slices.Contains(keys.ofGrants, key) }) {
		clearGrants := grantTimes(r.entries, func(e *entry) (oplog.NameID, bool) { return e.Process, e.provenance != fromVagueRecord })
		before := len(r.entries)
		r.entries = slices.DeleteFunc(r.entries, func(e entry) bool {
			return e.provenance == fromVagueRecord && clearGrants[e.Process] != nil
		})
		if r.log.Skipped += before - len(r.entries); len(r.entries) < before {
			r.warn("Records with an operation in %q but no lock were skipped. If they are about the lock, pass --field f=%s.",
				strings.Join(keys.vague, ", "), keys.vague[0])
		}
	}
	for i := range r.entries {
		if e := &r.entries[i]; e.provenance == fromVagueRecord {
			e.provenance = fromRecord
		}
	}
}
