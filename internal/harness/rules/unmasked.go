package rules

import (
	"fmt"

	"locksim/internal/harness/judge"
	"locksim/internal/harness/outcome"
)

// This file describes the races on volatile values.

const fixCreateOnce = "store it only if there is none (SET NX, ON CONFLICT DO NOTHING, WHERE ... IS NULL), then read it back and use that."

func overwritesNothing(u judge.LostUpdate) bool {
	return u.Unmasked != nil && (u.Unmasked.Loss == outcome.Unstored || u.Unmasked.Loss == outcome.Forked)
}

func describeUnmasked(run *judge.Run, u judge.LostUpdate, v *Violation) {
	proof, what := u.Unmasked, fieldOf(u.Write)
	reader, rival := u.Request.Client, u.Missed.Client
	if a, b := run.Trace().OperationOf(u.Request), run.Trace().OperationOf(u.Missed); a.Title() != b.Title() {
		reader, rival = a.Title(), b.Title()
	}
	v.Detail = fmt.Sprintf("%s reads %s, %s changes it, and %[1]s ", reader, what, rival)
	switch proof.Loss {
	case outcome.Ignored:
		v.Detail += "stores a value that ignores the change." + withLaterRead(proof)
	case outcome.Forked:
		v.Detail = fmt.Sprintf("%s computes %s from a read that misses the write of %s, which has done the same.", reader, what, rival) +
			withLaterRead(proof)
		v.Fix = "hold one lock from the read to the write, or let a unique index refuse the second and try again." + ifTolerable
	case outcome.Reverted:
		v.Detail += "writes the old value back."
	case outcome.Replaced:
		v.Detail += fmt.Sprintf("replaces it with a new value, which it does not with a later read. %s has passed on one that is gone.", rival)
		v.Fix = fixCreateOnce + ifTolerable
	case outcome.Unstored:
		v.Detail += "passes on a value of its own, although its write has had no effect."
		v.Fix = "if the write is refused, read the stored value and use that." + ifTolerable
	}
}

func withLaterRead(proof *outcome.Unmasked) string {
	const longest = 40 // That is enough for a UUID, or a time with its zone.
	if proof.Stale == "" || max(len(proof.Stale), len(proof.Fresh)) > longest {
		return ""
	}
	return fmt.Sprintf(" With a later read it stores %q instead of %q.", proof.Fresh, proof.Stale)
}

func explainUnmasked(run *judge.Run, u judge.LostUpdate) *Violation {
	if !overwritesNothing(u) {
		return nil
	}
	return describeUpdate(run, u)
}
