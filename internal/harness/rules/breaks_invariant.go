package rules

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
)

var breaksInvariant = Rule{
	Name:    "breaks-invariant",
	Level:   Error,
	Summary: "the data breaks your invariant",
	Doc: `A query of --invariant is not true after a run, or a program of --check exits with an error, with or
without faults. The finding is at the last write, because both run only at the end.

If a fault has taken a lock away, it fails the test as a limit of the design. A check that fails because a
server has lost its data is no finding.`,
	Causes: []string{"unguarded writes", "a retry after a lost COMMIT reply"},
	Fix: "make related writes in one transaction, and let the database check each of them " +
		"(a version, a fencing token or a constraint).",
	explain: naming(explainBrokenInvariant).or(naming(explainFailedCheck)),
}

// afterLastWrite returns the violation of a check. It says if a write whose reply was lost may be the cause.
func afterLastWrite(run *judge.Run, last *evidence.Request, detail string) *Violation {
	v := &Violation{Request: last, Detail: detail}
	if missed := missingPendingWrite(run); missed != nil {
		v.Related, v.Relation, v.Keys = missed, "the request that is ahead of that write", missed.Keys
		v.Detail = fmt.Sprintf("A write of %s is still under way when its connection breaks, and takes effect after the next request. %s",
			missed.Client, detail)
		v.Fix = "a read cannot show that a write has failed, so give the write a unique ID that the store accepts only once."
	} else if run.Trace().RepeatedWrite() != nil {
		v.Fix = "a write whose reply is lost may have taken effect, so give it a unique ID that the store accepts only once."
	}
	return v
}

// missingPendingWrite returns the first request for data that begins while a write on a broken connection is under way, or nil.
func missingPendingWrite(run *judge.Run) *evidence.Request {
	i := slices.IndexFunc(run.Requests, run.OutlivesConnection)
	if i < 0 {
		return nil
	}
	write := run.Requests[i]
	for _, q := range run.Requests[i+1:] {
		usesData := len(q.Scans) > 0 || len(q.Effects) > 0 && !run.IsLockRequest(q)
		if q.Client == write.Client && usesData && write.Abandoned.Before(q.Sent) && q.Began().Before(write.Executed) {
			return q
		}
	}
	return nil
}

func explainBrokenInvariant(run *judge.Run, b judge.BrokenInvariant) *Violation {
	return afterLastWrite(run, b.LastWrite, "After the run, this is not true: "+b.Text)
}

func explainFailedCheck(run *judge.Run, f judge.FailedCheck) *Violation {
	detail := fmt.Sprintf("After the run, %s exits with status %d.", filepath.Base(f.Process.Path), f.Process.Exit.Code)
	if len(f.Process.Output) > 0 {
		detail += " It prints: " + strings.Join(strings.Fields(strings.Join(f.Process.Output, " ")), " ")
	}
	return afterLastWrite(run, f.LastWrite, detail)
}
