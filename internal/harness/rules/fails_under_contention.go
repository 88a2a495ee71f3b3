package rules

import (
	"fmt"
	"slices"

	"locksim/internal/harness/judge"
)

var failsUnderContention = Rule{
	Name:    FailsUnderContention,
	Level:   Error,
	Summary: "an operation fails only because another runs beside it",
	Doc: `An operation that succeeds in every serial order crashes or gets a 5xx without any fault, after a server has
rejected one of its writes. One that has tried again, and has lost to another rival, may give up.

It is a warning if no write was rejected, since a program may say in this way that its lock is busy. It is also one if
some serial order refuses the operation without failing, as with a duplicate registration, and a write is rejected or there is no lock.`,
	Causes:  []string{"a number that is drawn outside the lock and hits a unique index", "a serialization failure that is not retried"},
	Fix:     "compute the value under a lock that all writers share, or catch the error and try again.",
	explain: naming(explainFailure),
}

func explainFailure(_ *judge.Run, f judge.Failure) *Violation {
	o := f.Operation
	how := o.Client() + " crashes"
	if o.Exchange != nil {
		how = fmt.Sprintf("%s answers %s with %s", o.Client(), o.Title(), o.Exchange.Outcome())
	} else if o.Process.CrashLine != "" {
		how += " (" + o.Process.CrashLine + ")"
	}
	if q := f.Rejected; q != nil && f.Refusable {
		return &Violation{Request: q, Keys: q.Scans,
			Fix:    "catch the server's error, and answer as the check before the write does; after a write conflict, retry the transaction.",
			Detail: fmt.Sprintf("The server rejects a write (%s), and %s. In series it succeeds or is refused, and never fails.", q.Reply, how)}
	} else if q != nil {
		return &Violation{Request: q, Keys: q.Scans,
			Detail: fmt.Sprintf("The server rejects a write (%s), and %s. In every serial order it succeeds.", q.Reply, how)}
	}
	v := &Violation{Detail: how + " beside another operation, and succeeds in every serial order.",
		Fix: "if it only finds the lock busy, wait longer or answer with a status below 500, or pass --allow fails-under-contention."}
	if o.Exchange == nil {
		v.Fix = "if it only finds the lock busy, wait longer or catch that error, or pass --allow fails-under-contention."
	}
	if f.Refusable {
		v.Detail = how + " beside another operation. In series it succeeds or is refused, and never fails."
		v.Fix = "expect that a rival has come first at this line, and answer as when it has come earlier."
	}
	for _, q := range slices.Backward(o.Requests) {
		if len(q.Effects) > 0 && q.Sent.Before(o.Ended()) {
			v.Request = q
			break
		}
	}
	for _, q := range slices.Backward(o.Requests) {
		if q.Failed && len(q.Scans) > 0 && q.Sent.Before(o.Ended()) {
			v.Request, v.Detail = q, v.Detail+fmt.Sprintf(" The server has ended this query (%s).", q.Reply)
			v.Fix = "retry the transaction after a deadlock or a conflict; " + v.Fix
			break
		}
	}
	return v
}
