package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
)

var lostUpdate = Rule{
	Name:    "lost-update",
	Level:   Error,
	Summary: "a write overwrites an update that it has not seen",
	Doc: `A committed SQL write, or any protected write after a read outside the lock, replaces a
value that has changed since its client read it, and no failure of a lock explains that.`,
	Causes: []string{"SELECT then UPDATE at read committed", "a read before the acquire", "an unlock before COMMIT"},
	Fix: "read under the lock or with SELECT ... FOR UPDATE, compute the value in the UPDATE, or " +
		"check a version in its WHERE clause.",
	check: checkLostUpdate,
}

func checkLostUpdate(run *Run) []Violation {
	found := readsBeforeLock(run)
	for _, r := range run.Requests {
		i := slices.IndexFunc(r.Effects, func(e evidence.Effect) bool { return e.Data && r.BasedOn(e) != nil && e.Basis.Outdated })
		// Where a lock has failed, the loss is a limit of the design or the result of another bug.
		if i < 0 || len(run.Holds) > 0 && len(run.Faults) > 0 && !run.locksHeld() || len(run.Overlaps()) > 0 {
			continue
		}
		found = append(found, Violation{Request: r, Until: r.Executed, Detail: fmt.Sprintf(
			"%s reads %s of %s, another client changes it, and %s commits a value that ignores the change.",
			r.Client, r.Effects[i].Field, r.Effects[i].Key, r.Client)})
	}
	return found
}

// readsBeforeLock finds the protected writes that are based on a read from before the acquire.
func readsBeforeLock(run *Run) (found []Violation) {
	if len(run.Faults) > 0 || len(run.Overlaps()) > 0 {
		return nil
	}
	for _, h := range run.Holds {
		for _, write := range run.Writes(h) {
			for _, e := range write.Effects {
				if !e.Data || e.Relative || write.BasedOn(e) != nil {
					continue
				}
				if read := run.outdatedRead(write, e); read != nil && read.Hold == nil {
					found = append(found, Violation{Request: read, Until: write.Executed, Detail: fmt.Sprintf(
						"%s reads %s before it has the lock, another client changes it, and %s overwrites that change.",
						h.Client, e.Key, h.Client)})
				}
			}
		}
	}
	return found
}

// outdatedRead returns the writer's last read of what it writes, if another
// client has written there since.
func (run *Run) outdatedRead(write *evidence.Request, target evidence.Effect) *evidence.Request {
	var read, change *evidence.Request
	for _, r := range run.Requests {
		for _, e := range r.Effects {
			switch {
			case e.Key != target.Key || e.Field != "" && e.Field != target.Field || write.Executed.Before(r.Executed):
			case r.Client != write.Client && e.Kind == evidence.Write:
				change = r
			case r.Client == write.Client && e.Kind == evidence.Read && !e.Blind:
				read = r
			case r.Client == write.Client && e.Kind == evidence.Write && r != write:
				read = nil
			}
		}
	}
	if read == nil || change == nil || change.Executed.Before(read.Executed) {
		return nil
	}
	return read
}

// locksHeld reports whether every lock lasted until its release, and every
// write was acknowledged. A fault has then changed nothing but the timing.
func (run *Run) locksHeld() bool {
	return !slices.ContainsFunc(run.Holds, func(h *evidence.Hold) bool { return !h.To.Happened() || !h.LiveAt(h.To) }) &&
		!slices.ContainsFunc(run.Requests, func(r *evidence.Request) bool { return r.WritesData() && !r.Received.Happened() })
}
