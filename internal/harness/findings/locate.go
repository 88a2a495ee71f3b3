package findings

import (
	"slices"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// call is a request or a marker, reduced to its purpose and its stack.
type call struct {
	purpose string
	stack   []guest.Site
}

func callsOf(log *evidence.Log) []call {
	var calls []call
	for _, r := range log.Requests {
		if len(r.Effects) > 0 {
			calls = append(calls, call{r.Shape, r.Caller.Stack})
		}
	}
	for _, m := range log.Markers {
		calls = append(calls, call{m.Verb, m.Caller.Stack})
	}
	return calls
}

// skipWrappers drops the innermost frames that a call shares with calls for
// another purpose from elsewhere, such as a helper that sends every command.
func skipWrappers(c call, others []call) []guest.Site {
	skip := 0
	for _, other := range others {
		shared := 0
		for shared < min(len(c.stack), len(other.stack)) && c.stack[shared] == other.stack[shared] {
			shared++
		}
		// One line can have several purposes, as the call of a library does.
		alsoFromHere := func(x call) bool { return x.purpose == other.purpose && slices.Equal(x.stack, c.stack) }
		if shared > skip && shared < len(c.stack) && other.purpose != c.purpose && !slices.ContainsFunc(others, alsoFromHere) {
			skip = shared
		}
	}
	return c.stack[skip:]
}

// Locate returns the user's code behind a violation, the line to blame first. Usual is a run with more of the
// program's calls, or nil.
func Locate(r, usual *runner.Run, v rules.Violation) []guest.Site {
	var blamed call
	switch {
	case v.Request != nil && len(v.Request.Caller.Stack) > 0:
		blamed = call{v.Request.Shape, v.Request.Caller.Stack}
	case v.Marker != nil:
		blamed = call{v.Marker.Verb, v.Marker.Caller.Stack}
	case v.Request != nil: // A library sent it on its own, so the nearest marker has to do.
		for _, m := range r.Markers {
			if m.Client == v.Request.Client && m.Before(v.Request.Sent) {
				blamed = call{m.Verb, m.Caller.Stack}
			}
		}
	}
	others := callsOf(r.Log)
	if usual != nil {
		others = append(others, callsOf(usual.Log)...)
	}
	return skipWrappers(blamed, others)
}
