package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"locksim/check"
	"locksim/internal/logs/interpret"
	"locksim/internal/testing/logtest"
)

func progressOf(t *testing.T, records string) check.Progress {
	return verdictsOn(logtest.History(logtest.Rounds(t, 1, func(int) string { return records }), interpret.Reading{})).Progress
}

func TestAbandonedAttemptsDoNotHideADeadlock(t *testing.T) {
	// Each of a and b tries the other's lock once, which forms a cycle but proves no waiting.
	const (
		abandoned = "a ok acquire lock=p; b ok acquire lock=q; a fail acquire lock=q; b fail acquire lock=p;"
		held      = "c ok acquire lock=x; d ok acquire lock=y"
		poll      = "; c fail acquire lock=y; d fail acquire lock=x"
	)
	for ending, want := range map[string]check.Status{
		"; c invoke acquire lock=y; d invoke acquire lock=x": check.Deadlocked,
		poll + poll:                 check.Deadlocked,
		poll:                        check.Unknown,
		"; c invoke acquire lock=y": check.Unknown,
	} {
		assert.Equal(t, want, progressOf(t, abandoned+held+ending).Status, ending)
	}
}

func TestASelfDeadlockDoesNotBlameABystander(t *testing.T) {
	progress := progressOf(t, "a ok acquire; bystander invoke acquire; a invoke acquire")
	assert.Equal(t, check.Deadlocked, progress.Status)
	assert.Equal(t, "a", progress.Who)
}
