package rules

import (
	"fmt"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/outcome"
)

var lostUpdate = Rule{
	Name:    "lost-update",
	Level:   Error,
	Summary: "a write overwrites an update that it has not seen",
	Doc: `A thread or task reads a value, another changes it, and the first replaces it with one that
depends on its read. No fault has taken a lock away. The rule needs no lock, and holds for any key,
row or URL.

A value depends on the read if it differs when another copy has run first, apart from times and
random numbers. So a cache fill or a status key, where the last writer may win, is accepted. In
SQL, and for a write under the lock, the read alone counts. Exempt data whose updates may be lost
with --ignore-data.`,
	Causes: []string{
		"a read before the acquire", "copies that lock different keys", "SELECT then UPDATE at read committed", "an unlock before COMMIT",
	},
	Fix: "read under the lock or with SELECT ... FOR UPDATE, compute the value in the UPDATE, or " +
		"check a version in its WHERE clause.",
	check: checkLostUpdate,
}

const (
	ifTolerable = " If this is intended, exempt the key with --ignore-data."
	fixKeys     = "make every copy derive the same lock key from the data that it protects: no random part, no host name, one spelling."
)

func checkLostUpdate(run *Run) (found []Violation) {
	for _, u := range run.LostUpdates(run.Log) {
		if v, ok := run.explainLostUpdate(u); ok {
			v.Until, v.Keys = u.Request.Executed, []string{u.Key}
			found = append(found, v)
		}
	}
	return found
}

// explainLostUpdate finds the cause of a lost update, unless it is no bug or another rule has it.
func (run *Run) explainLostUpdate(u outcome.LostUpdate) (v Violation, isFinding bool) {
	write, hold, client := u.Request, u.Request.Hold, u.Request.Client
	var rival *evidence.Hold
	if u.Missed != nil {
		rival = u.Missed.Hold
	}
	readEarly := hold != nil && u.Read.Hold == nil && u.Read.Sent.Before(hold.From)
	locksHeld := !run.LockTaken() && len(run.Overlaps()) == 0
	switch {
	case !u.Computed && !(readEarly && run.Protects(write)):
		return v, false
	case hold != nil && rival != nil && run.lockDifferentKeys(hold, rival):
		v = run.atAcquire(hold, fmt.Sprintf("%s locks %s and %s locks %s, so both update %s at once, and one update is lost.",
			client, hold.Claims[0].Key, rival.Client, rival.Claims[0].Key, u.Key))
		v.Related, v.Relation = write, "the write"
		v.Fix = fixKeys
		return v, true
	case readEarly && locksHeld && u.Basis == nil:
		return Violation{Request: u.Read, Related: write, Relation: "the write", Fix: "read after the acquire.", Detail: fmt.Sprintf(
			"%s reads %s before it has the lock, another client changes it, and %s overwrites that change.", client, u.Key, client)}, true
	case !locksHeld || run.lacksLock(write) || u.Missed != nil && run.lacksLock(u.Missed):
		return v, false
	}
	v = Violation{Request: write, Related: u.Read, Relation: "the read"}
	what := u.Key
	if u.Field != "" && !u.IsExternal() {
		what = u.Field + " of " + u.Key
	}
	other := "another client"
	switch {
	case u.Missed != nil && u.Missed.Client == client:
		other = "another of its threads or tasks"
		v.Fix = "give each thread or task a lock owner of its own, or take a local mutex too." + ifTolerable
	case u.Basis == nil:
		v.Fix = "hold one lock from the read to the write, or update atomically (INCR, a script, WATCH or If-Match)." + ifTolerable
	}
	v.Detail = fmt.Sprintf("%s reads %s, %s changes it, and %s stores a value that ignores the change.", client, what, other, client)
	return v, true
}

// lacksLock reports whether a write breaks works-without-lock.
func (run *Run) lacksLock(write *evidence.Request) bool {
	return write.Hold == nil && len(run.LockKeys) > 0 && run.Protects(write) && run.writesUnlocked(write)
}

// lockDifferentKeys reports whether two holds were granted at the same time for different keys, and
// their clients had no other lock in common then.
func (run *Run) lockDifferentKeys(a, b *evidence.Hold) bool {
	concurrent := func(x, y *evidence.Hold) bool { return x.From.Before(y.To) && y.From.Before(x.To) }
	if !a.Granted || !b.Granted || !concurrent(a, b) {
		return false
	}
	for _, own := range run.Holds {
		for _, other := range run.Holds {
			inCommon := own.Client == a.Client && other.Client == b.Client && len(other.Claims) > 0 && own.Covers(other.Claims[0].Key)
			if inCommon && concurrent(own, a) && concurrent(other, b) {
				return false
			}
		}
	}
	return true
}
