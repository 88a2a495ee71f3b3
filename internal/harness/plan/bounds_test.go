package plan_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"locksim/internal/experiment"
	"locksim/internal/harness/discover"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/plan"
	"locksim/internal/harness/runner"
)

// A service may die with its connection, so that no run shows a request to the restarted server.
func TestRestartMayLoseDataUnlessTheServerIsDurable(t *testing.T) {
	write := &evidence.Request{Unsynced: true, Effects: []evidence.Effect{{Kind: evidence.Write, Key: "votes", Data: true}}}
	program := &discover.Profile{}
	program.Solo = &runner.Run{Run: &judge.Run{Log: &evidence.Log{Requests: []*evidence.Request{write}}}}
	assert.Equal(t, []string{"the data in Redis may be lost"}, plan.Bounds(program, experiment.Restart))
	write.Unsynced = false
	assert.Empty(t, plan.Bounds(program, experiment.Restart))
}

func TestOutageSaysThatItSparesBegin(t *testing.T) {
	program := &discover.Profile{}
	program.Solo = &runner.Run{Run: &judge.Run{Log: &evidence.Log{Requests: []*evidence.Request{{Undemanding: true}}}}}
	assert.Equal(t, []string{"BEGIN does not fail"}, plan.Bounds(program, experiment.ErrorOutage))
	assert.Empty(t, plan.Bounds(program, experiment.Hang))
}
