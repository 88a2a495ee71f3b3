package rules

import (
	"cmp"
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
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
	explain: naming(explainLostUpdate),
}

const (
	ifTolerable = " If this is intended, exempt the key with --ignore-data."
	fixKeys     = "make every copy derive the same lock key from the data that it protects: no random part, no host name, one spelling."
)

func explainLostUpdate(run *judge.Run, u judge.LostUpdate) *Violation {
	write, client := u.Request, u.Request.Client
	if u.OtherKey {
		hold, rival := write.Hold, u.Missed.Hold
		v := atAcquire(run, hold, fmt.Sprintf("%s locks %s and %s locks %s, so both update %s at once, and one update is lost.",
			client, hold.Claims[0].Key, rival.Client, rival.Claims[0].Key, u.Key))
		v.Related, v.Relation, v.Fix, v.Keys = write, "the write", fixKeys, []string{u.Key}
		return v
	}
	if u.ReadEarly {
		return &Violation{Request: u.Read, Related: write, Relation: "the write", Fix: "read after the acquire.", Keys: []string{u.Key},
			Detail: fmt.Sprintf("%s reads %s before it has the lock, another client changes it, and %s overwrites that change.",
				client, u.Key, client)}
	}
	v := &Violation{Request: write, Related: u.Read, Relation: "the read", Keys: []string{u.Key}}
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
	if release := releaseBeforeCommit(run, u); release != nil {
		v.Related, v.Relation = release, "the release"
		v.Detail += fmt.Sprintf(" %s releases the lock before its transaction commits.", release.Client)
		v.Fix = "commit, then release: take the lock outside the transaction (in Spring, outside the @Transactional method)."
	}
	return v
}

// releaseBeforeCommit returns the release with which either writer has given up its lock before its write was committed, or nil.
func releaseBeforeCommit(run *judge.Run, u judge.LostUpdate) *evidence.Request {
	early := func(write *evidence.Request, h *evidence.Hold) bool {
		return h != nil && h.Granted && h.Claims[0].Surrendered() && write.CommittedBy != nil && write.CommittedBy != write &&
			h.Claims[0].EndedBy.Sent.Before(write.CommittedBy.Sent)
	}
	writesKey := func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Key == u.Key }
	for _, q := range run.Requests {
		isEarlier := q.Executed.Before(u.Request.Executed) && slices.ContainsFunc(q.Effects, writesKey)
		if isEarlier && early(q, q.Hold) && u.Read.Executed.Before(q.CommittedBy.Executed) {
			return q.Hold.Claims[0].EndedBy
		}
	}
	if h := cmp.Or(u.Request.Hold, u.Read.Hold); early(u.Request, h) { // An ORM sends the write only with the commit.
		return h.Claims[0].EndedBy
	}
	return nil
}
