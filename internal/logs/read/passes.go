package read

import (
	"cmp"

	"locksim/internal/logs/anomaly"
)

// resolve runs the passes over the whole log, once every record has been parsed. Their order matters.
func (r *reader) resolve() error {
	// Who and when. The entries are as they were read, in the order of their files and lines.

	// Drop marker ids that only number the lines. This changes processes, which later passes group by.
	r.dropLineIDs()
	// Report the skipped events. It compares process names as the log spells them, so it precedes renaming.
	r.reportUnknownEvents()
	// Refuse a --field or --capture that matched nothing, before the typo causes a less helpful error.
	if err := cmp.Or(r.schema.checkMappings(), r.schema.checkCaptures()); err != nil {
		return err
	}
	// An --event may rightly match nothing, so it only puts a pass in doubt.
	if unused := r.schema.describeUnusedEvents(); unused != "" {
		r.log.Anomalies.Add(anomaly.UnusedEvent, func() string { return unused })
	}
	// Qualify the names that several hosts or workers share. From here on, one name is one process.
	if err := r.resolveProcesses(); err != nil {
		return err
	}
	// Put all times on one scale. No earlier pass may compare them.
	if err := r.resolveTimes(); err != nil {
		return err
	}
	// Flag skipped lines that report a grant. They refer to entries by index, so none may be dropped yet.
	r.checkClaims()
	// Date each incomplete last line by the entry before it, which it also knows by index.
	r.placeCutOffLines()

	// Which entries count.

	// Drop vague records that are about something else. The rest are records that a message may repeat.
	r.dropBusinessEvents()
	// Drop messages that repeat a record. If others remain, the doubts of checkClaims about messages count.
	if err := r.resolveMessages(); err != nil {
		return err
	}
	// Notice one name that may stand for several contenders. Dropped entries must not count as evidence.
	r.noteSharedNames()

	// In what order.

	// Merge the files by time. This overwrites line numbers, so it follows every pass that cites a line.
	r.sortEntries()
	// Count or drop repeated records, which sorting has brought together.
	r.findDuplicates()
	// Settle repeated waits and failed renewals by their neighbours, before a wait is paired as an invocation.
	r.resolveTentative()
	// Notice overlaps that the shutdown of a known library may explain. It needs the order of time.
	if r.log.FromLibrary {
		r.noteSilentExits()
	}
	// Flag holds that whole seconds cannot order. It needs the file of each entry, which pairing discards.
	r.checkResolution()
	// Merge each invocation with its completion. This replaces the entries with operations.
	r.pairEntries()

	// On what. Either record of an operation may give a detail, so only now is it known to be missing.

	// Give the log's only lock to the operations that name none.
	r.nameLocks()
	// Do the same for resources.
	r.nameResources()
	// Warn of a semaphore with two capacities. It compares by lock, so the locks need their names.
	r.checkPermits()
	// Point out an ignored field that may hold fencing tokens. This is the least urgent warning, so it is last.
	r.noteIgnoredTokens()
	// Find the grant of each operation, now that none will change.
	r.log.LinkOperations()
	return nil
}
