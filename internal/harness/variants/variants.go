// Package variants repeats a few runs with one change to something that is fixed in a test and not in production.
// If the program then behaves differently, the result names that as an assumption.
package variants

import (
	"context"
	"slices"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/runner"
)

// Gaps returns those assumptions.
func Gaps(ctx context.Context, found discover.Result) []runner.Gap {
	x := runner.NewRunner(ctx)
	defer x.Close()
	return slices.Concat(inOtherZone(x, found), withSlowIndexes(x, found), withReversedRows(x, found), withOneMoreJob(x, found),
		withFineTimes(x, found), withOtherIdentities(x, found), atOtherTimes(x, found), inQuietCluster(x, found), onOtherHosts(x, found),
		inOtherBuckets(x, found), withDistinctDates(x, found), withHigherNumbers(x, found), withLongerVersions(x, found),
		withOtherSessions(x, found), withHighLockIndex(x, found), withShortestWaits(x, found), withFreshTags(x, found),
		onNewestRedis(x, found), withCrowdedStreams(x, found), earlyInASecond(x, found), withLateConfirms(x, found),
		withLongerTokens(x, found), withLostReplicas(x, found), atOtherHours(x, found))
}
