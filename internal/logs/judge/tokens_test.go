package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"locksim/internal/logs/interpret"
	"locksim/internal/testing/logtest"
)

func TestAStaleWriteWithAnOlderTokenIsOneHarm(t *testing.T) {
	l := logtest.Log(t, "0 a ok acquire term=1ms; 2 b ok acquire; 3 b ok write token=2; 4 a ok write token=1")
	assert.Len(t, verdictsOn(logtest.History(l, interpret.Reading{})).Damage.Events, 1)
}

func TestConcurrentWritesMayHaveArrivedInTokenOrder(t *testing.T) {
	l := logtest.Log(t, "0 a invoke write token=2; 1 b invoke write token=1; 2 a ok write; 3 b ok write")
	assert.Empty(t, verdictsOn(logtest.History(l, interpret.Reading{})).Damage.Events)
	assert.Len(t, verdictsOn(logtest.History(l, interpret.Reading{Worst: true})).Damage.Events, 1)
}
