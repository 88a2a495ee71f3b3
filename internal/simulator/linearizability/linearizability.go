// Package linearizability runs porcupine on a history within a deterministic
// budget and compares its answer with the promise verdict of the fast sweep.
package linearizability

import (
	"errors"
	"fmt"

	"locksim/check"
	"locksim/history"
)

// Result is porcupine's answer, as it appears in text and JSON output.
type Result string

// The possible results.
const (
	Linearizable    Result = "linearizable"
	NotLinearizable Result = "not linearizable"
	// Unknown means that the step budget ran out or the history is incomplete.
	Unknown Result = "unknown"
	// None means that the history contains no lock operations.
	None Result = "none"
)

// ErrDisagreement reports a bug in locksim: its two checkers implement the same
// specification and must give the same answer.
var ErrDisagreement = errors.New("the linearizability checkers disagree")

const (
	// maxSteps bounds the time that porcupine spends on one history.
	maxSteps = 1_000_000
	// maxCacheBits bounds its memory to 128 MiB of bit sets: each step can cache
	// one bit for every operation on the lock.
	maxCacheBits = 1 << 30
)

// Budget returns the number of model steps that porcupine may take on a history. It
// depends on nothing else, so the result is the same on every machine. It is 0 if the
// limits would not allow even one step per operation.
func Budget(record *check.Record) int {
	total, busiest := record.Size()
	if steps := min(maxSteps, maxCacheBits/max(1, busiest)); steps >= total {
		return steps
	}
	return 0
}

// Check runs porcupine on h. promise is the sweep's verdict on the same history;
// the error wraps ErrDisagreement if porcupine contradicts it. An unknown promise
// means that h is truncated or is only one reading of an ambiguous log, so the
// result is Unknown too.
func Check(h *history.History, promise check.Status) (Result, error) {
	status, err := Confirm(check.Read(h), promise)
	return ResultOf(status), err
}

// Confirm is [Check] for a history that has been read. It returns porcupine's answer as a status.
func Confirm(record *check.Record, promise check.Status) (check.Status, error) {
	budget := Budget(record)
	if promise == check.Unknown || budget == 0 {
		return check.Unknown, nil
	}
	status := record.Porcupine(budget)
	if (status == check.Kept || status == check.Broken) && status != promise {
		return status, fmt.Errorf("%w: the sweep says promise %s, porcupine says %s", ErrDisagreement, promise, ResultOf(status))
	}
	return status, nil
}

// ResultOf names an answer of [check.Porcupine].
func ResultOf(status check.Status) Result {
	switch status {
	case check.Kept:
		return Linearizable
	case check.Broken:
		return NotLinearizable
	case check.None:
		return None
	}
	return Unknown
}
