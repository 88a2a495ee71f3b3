package rules

import (
	"fmt"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var repeatedEffect = Rule{
	Name:    "repeated-effect",
	Level:   Error,
	Summary: "an insert or a call happens once too often",
	Doc: `Concurrent copies repeat a POST, an insert or a push that a second copy
omits if it starts after the first has finished.

With --once PATTERN, any repeat of a matching effect without a fault is an error, even in a serial run. So is one by a client
that ignores a failed read. The result has a column for the other faults that repeat it. Effects count as the same if
they differ only in times, random numbers, the IDs of new rows and the sender's name. Requests with the same
Idempotency-Key count once.`,
	Causes:  []string{"check, act, then record", "a key that is released although the job is done"},
	Fix:     "claim the work before the effect (SET NX, or an INSERT with a unique key) and keep the claim, or send an idempotency key.",
	explain: naming(explainRepeat).or(naming(explainSurplus)),
}

func explainRepeat(_ *judge.Run, r judge.Repeat) *Violation {
	v := &Violation{Request: r.Request, Keys: []string{r.Key},
		Detail: fmt.Sprintf("%s repeats what %s has done: %s. --once allows it only once.", r.Request.Client, r.Earlier.Client,
			r.Request.ShownText())}
	if r.Ignored != nil {
		v.Related, v.Relation, v.Detail = r.Ignored, "the read", v.Detail+" It goes on after a read has failed."
		v.Fix = "stop or try again if the check fails: an error or a timeout does not mean that nothing was found."
	}
	return v
}

// addsExternally reports whether a run has sent more to a host or a queue than any serial one.
func addsExternally(n judge.NotSerializable) bool {
	return n.Surplus != nil && len(n.Surplus.Changes) == 0
}

func explainSurplus(run *judge.Run, n judge.NotSerializable) *Violation {
	if n.Surplus == nil || n.Conflict == nil || len(n.Places) > 1 && !addsExternally(n) {
		return nil
	}
	v := explainRace(run, n, fmt.Sprintf("%s sends %s, which it would not, had it started later.", n.Surplus.Client, n.Surplus.ShownText()))
	if v.Fix == "" {
		v.Request = n.Surplus
		if other := n.Conflict.Other; !other.Writes && other.Request.Client == n.Surplus.Client {
			v.Related = other.Request
		}
		if row := revivedBy(run, n.Surplus); row != "" {
			v.Detail += " The insert brings back " + row + ", which the other operation has deleted."
			v.Fix = "only update the row, and refuse the request if it is gone; or read it with SELECT ... FOR UPDATE."
		}
	}
	return v
}

// revivedBy returns the row that a request inserts after another operation has deleted it, or "".
func revivedBy(run *judge.Run, insert *evidence.Request) string {
	for _, q := range run.Requests {
		if !q.Executed.Before(insert.Executed) || run.Trace().OperationOf(q) == run.Trace().OperationOf(insert) {
			continue
		}
		for _, c := range q.Changes {
			adds := func(own evidence.Change) bool { return own.Old == nil && own.Key == c.Key }
			if c.Kind == evidence.Row && c.New == nil && strings.Contains(c.Key, "/") && slices.ContainsFunc(insert.Changes, adds) {
				return c.Key
			}
		}
	}
	return ""
}
