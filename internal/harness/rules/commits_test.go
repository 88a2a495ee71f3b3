package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

func TestCommitIsShownIfARivalReadsBeforeIt(t *testing.T) {
	at := func(seq int) *evidence.Request { return &evidence.Request{Executed: evidence.Moment{Seq: seq}} }
	write := at(2)
	write.CommittedBy = at(4)
	require.Equal(t, []RaceStep{{"c1", write.CommittedBy}}, lateCommits([]RaceStep{{"c1", write}, {"c2", at(3)}}))
	require.Empty(t, lateCommits([]RaceStep{{"c2", at(1)}, {"c1", write}, {"c1", at(3)}, {"c2", at(5)}}))
}
