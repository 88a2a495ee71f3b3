package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var acceptsTwice = Rule{
	Name:    "accepts-twice",
	Level:   Error,
	Summary: "two concurrent requests both succeed",
	Doc: `Without any fault, two overlapping HTTP requests both get a status below 400, although the
second is refused if it comes after the first.

It applies to a single --request, or one after a login, whose work is done by the time of its response.`,
	Causes:  []string{"a check before the acquire", "check, then act, without a lock", "conflicting requests that lock different keys"},
	Fix:     "check the state after acquiring the lock, or make the write conditional and answer by its result.",
	explain: naming(explainDoubleAcceptance),
}

func explainDoubleAcceptance(run *judge.Run, d judge.DoubleAcceptance) *Violation {
	v := &Violation{Detail: fmt.Sprintf("%s answers %s with %s, as %s has. One after the other, the second is refused.",
		d.Second.Client, d.Second.Text, d.Second.Outcome(), d.First.Client)}
	if own, other := holdOf(run, d.Second), holdOf(run, d.First); own != nil && other != nil && run.LockDifferentKeys(own, other) {
		v.Request, v.Fix = own.Claims[0].Request, "lock a key that all conflicting requests share, such as the ID of the resource alone."
		v.Detail += fmt.Sprintf(" They lock different keys: %s and %s.", own.Claims[0].Key, other.Claims[0].Key)
		return v
	}
	// The check that let it pass is its first look at what the other has changed.
	for _, r := range run.Requests {
		if key := readsWritten(run, r); d.Second.Spans(r) && key != "" {
			v.Request, v.Keys = r, []string{key}
			break
		}
	}
	return v
}

// holdOf returns the first hold that was granted during an exchange, or nil.
func holdOf(run *judge.Run, x *evidence.Exchange) *evidence.Hold {
	for _, h := range run.Holds {
		if h.Granted && x.Spans(h.Claims[0].Request) {
			return h
		}
	}
	return nil
}

// readsWritten returns a key other than a lock that a request reads and that the run writes outside its logins, or "".
func readsWritten(run *judge.Run, r *evidence.Request) string {
	for _, read := range r.Effects {
		writes := func(e evidence.Effect) bool { return e.Kind == evidence.Write && e.Key == read.Key }
		written := func(other *evidence.Request) bool {
			logsIn := slices.ContainsFunc(run.Exchanges, func(x *evidence.Exchange) bool { return x.Login && x.Spans(other) })
			return !logsIn && slices.ContainsFunc(other.Effects, writes)
		}
		if read.Kind == evidence.Read && !run.LockKeys.Match(read.Key) && slices.ContainsFunc(run.Requests, written) {
			return read.Key
		}
	}
	return ""
}
