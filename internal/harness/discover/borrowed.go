package discover

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// A lock can be an item that its holder takes out and puts back: a message in a queue, or a token in a list. It is held while it
// is absent, so it has no claim. It must not be taken for a job either, of which each copy would get its own.

// describeBorrowedLock reports whether a solo run works with such an item, and has no other lock. Beside a lock it is only listed.
func (d *discovery) describeBorrowedLock(solo *runner.Run) bool {
	if solo.Err != nil || len(solo.Requests) == 0 || solo.Processes[0].Exit.Crashed || solo.Processes[0].Exit.Code != 0 {
		return false
	}
	for i, take := range solo.Requests {
		if gap, found := d.borrowingGap(solo, take, solo.Requests[i+1:]); found {
			if gap.Blocking {
				d.count(solo)
			}
			gap.Output = []string{take.Text}
			d.report.AddGap(gap)
			return gap.Blocking
		}
	}
	return false
}

// borrowingGap returns the gap for a request, and whether that borrows an item for some of the later ones.
func (d *discovery) borrowingGap(solo *runner.Run, take *evidence.Request, later []*evidence.Request) (runner.Gap, bool) {
	if take.Borrows && isNeverUsedUp(solo, take) && (logsAcquired(solo) || slices.ContainsFunc(later, (*evidence.Request).WritesData)) {
		return runner.Gap{What: "a message as a lock", Blocking: !slices.ContainsFunc(d.candidates(solo), mayBeLock),
			Reason: "the program keeps the message or puts it back after its work, and is not judged as the holder of a lock; " +
				"if the message is a job, let that succeed and acknowledge it"}, true
	}
	key, meanwhile := loanOf(take, later)
	// Markers are enough to judge its holders by, unless some other key is then taken for the lock.
	isMarked := logsAcquired(solo) && !slices.ContainsFunc(solo.Holds, func(h *evidence.Hold) bool { return len(h.Claims) > 0 })
	if len(meanwhile) == 0 || isMarked || len(d.Program.Lock) > 0 || !d.Program.Judges(key) || d.Program.Data.Match(key) {
		return runner.Gap{}, false
	}
	// The library of a semaphore has locks for its own upkeep, which are over by then, and a flag for having filled its list.
	fills := slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool {
		return q.Sent.Before(take.Sent) && runner.HasEffectOn(q, key, evidence.Grant)
	})
	coversWork := func(c *candidate) bool {
		return mayBeLock(c) && c.claim.Key != key && (c.claim.Surrendered() || !fills) &&
			slices.ContainsFunc(meanwhile, func(q *evidence.Request) bool { return c.claim.LiveAt(q.Sent) })
	}
	if slices.ContainsFunc(d.candidates(solo), coversWork) { // It is then data, which describeUnseen lists.
		return runner.Gap{}, false
	}
	return runner.Gap{What: "a token in " + key + " as a lock", Blocking: true,
		Reason: "the program takes it out for its work and puts it back, and is not judged as the holder of a lock. " +
			"One that dies may lose it for good. If it is no lock, exempt it with --ignore-data"}, true
}

func isNeverUsedUp(solo *runner.Run, take *evidence.Request) bool {
	return !slices.ContainsFunc(solo.Requests, func(q *evidence.Request) bool {
		return q.Shape == take.Shape && q.Has(evidence.Write) && !q.Borrows
	})
}

// loanOf returns the key from which a request takes an item that a later one puts back, and the writes between the two.
func loanOf(take *evidence.Request, later []*evidence.Request) (key string, writes []*evidence.Request) {
	i := slices.IndexFunc(take.Changes, func(c evidence.Change) bool {
		takes := func(e evidence.Effect) bool { return e.Takes && e.Key == c.Key }
		return c.Old != nil && c.New == nil && slices.ContainsFunc(take.Effects, takes)
	})
	if i < 0 {
		return "", nil
	}
	item := take.Changes[i]
	putsBack := func(c evidence.Change) bool {
		return c.Key == item.Key && c.Member == item.Member && c.Old == nil && c.New != nil && *c.New == *item.Old
	}
	for _, q := range later {
		switch {
		case slices.ContainsFunc(q.Changes, putsBack):
			return item.Key, writes
		case q.Signature() == take.Signature():
			return "", nil
		case q.Has(evidence.Write):
			writes = append(writes, q)
		}
	}
	return "", nil
}
