package testreport

import (
	"slices"

	"locksim/internal/base/secret"
	"locksim/internal/harness/findings"
)

// NewWithout is [New] for a result that shows no secret. They are hidden before any text is cut, wrapped or escaped.
// Only the cases of the examples keep them, since those are run again.
func NewWithout(secrets *secret.Set, report *findings.Report, o Options) *Result {
	plain := New(report, o)
	if len(secrets.Values()) == 0 {
		return plain
	}
	r := secret.Hide(secrets, New(secret.Hide(secrets, report), secret.Hide(secrets, o)))
	r.Status = plain.Status
	for i, example := range r.Examples {
		if j := slices.IndexFunc(plain.Examples, func(x Example) bool { return x.ID == example.ID }); j >= 0 {
			r.Examples[i].Case = plain.Examples[j].Case
		}
	}
	return r
}
