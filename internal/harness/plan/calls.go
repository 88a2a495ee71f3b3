package plan

import (
	"slices"
	"time"

	"locksim/internal/experiment"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/runner"
)

// The work under a lock fails more often than the lock does. These faults lead a holder into its error paths.

// silentHost outlasts a timeout of a minute, which is the longest usual one.
const silentHost = 65 * time.Second

func isExternalCall(q *evidence.Request) bool {
	return slices.ContainsFunc(q.Effects, evidence.Effect.IsExternal)
}

// callError is an error that clients do not retry by default, unlike the 503 of [fault.ErrorReply].
func callError(q *evidence.Request) fault.Action {
	return fault.InternalError(q.Server, q.Client, runner.Hop)
}

// callTimeout lets a call take effect, and its caller give up.
func callTimeout(q *evidence.Request) fault.Action {
	return fault.Delay(q.Server, q.Client, silentHost)
}

// addCallFaults lets a request to an HTTP host fail in those two ways.
func addCallFaults(at point, try func(class *experiment.Class, c runner.Case, duration time.Duration)) {
	if isExternalCall(at.request) {
		try(experiment.ServerError, at.with(callError(at.request)), 0)
		try(experiment.CallTimeout, at.with(callTimeout(at.request)), silentHost)
	}
}
