package findings

import (
	"slices"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// Where a framework's generic view does the work, the only line of the user's is the one that starts the server.

// NameHandler sets the Requests and the Handler of a race whose line does not tell them. Usual is as for [Locate].
func (f *Finding) NameHandler(usual []*runner.Run) {
	r, blamed := f.Seen.Run, f.Seen.Violation.Request
	if blamed == nil || f.Seen.Scene == nil && f.Rule != rules.FailsUnderContention {
		return
	}
	sharesStack := func(q *evidence.Request) bool {
		return len(q.Effects) > 0 && slices.Equal(q.Caller.Stack, blamed.Caller.Stack) && callOf(q).purpose != callOf(blamed).purpose
	}
	o := r.Trace().OperationOf(blamed)
	if o == nil || o.Exchange == nil || !slices.ContainsFunc(o.Requests, sharesStack) {
		return
	}
	for _, x := range r.Exchanges {
		f.Requests = union(f.Requests, []string{httpfile.Template{Wire: x.Template}.Title()})
	}
	servesAnother := func(solo *runner.Run) bool {
		return len(solo.Exchanges) > 0 && solo.Exchanges[0].Template != o.Exchange.Template && slices.ContainsFunc(solo.Requests, sharesStack)
	}
	if slices.ContainsFunc(usual, servesAnother) {
		f.Handler = digest(o.Name())
	}
}
