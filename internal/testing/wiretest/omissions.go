package wiretest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

// Omissions returns what a run lists as not tested, and for each whether it can make a test inconclusive.
func Omissions(log *evidence.Log) map[string]bool {
	vital := map[string]bool{}
	for _, o := range log.Omissions {
		vital[o.What] = o.Vital && (o.Service != "" || len(o.Requests) > 0)
	}
	return vital
}

// Without returns a log that lacks the omissions with some words, because another test is about those.
func Without(words string, log *evidence.Log) *evidence.Log {
	rest := *log
	rest.Omissions = slices.DeleteFunc(slices.Clone(log.Omissions), func(o evidence.Omission) bool { return strings.Contains(o.What, words) })
	return &rest
}

// RequireUntested requires that one omission can make a test inconclusive, and has some words. Without words, none may.
func RequireUntested(t *testing.T, words string, log *evidence.Log) {
	t.Helper()
	all := Omissions(log)
	maps.DeleteFunc(all, func(_ string, vital bool) bool { return !vital })
	requireOnly(t, words, all)
}

// RequireListed is [RequireUntested] for omissions of any kind.
func RequireListed(t *testing.T, words string, log *evidence.Log) {
	t.Helper()
	requireOnly(t, words, Omissions(log))
}

func requireOnly(t *testing.T, words string, omissions map[string]bool) {
	t.Helper()
	if words == "" {
		require.Empty(t, omissions)
		return
	}
	require.Len(t, omissions, 1, words)
	for what := range omissions {
		require.Contains(t, what, words)
	}
}
