package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/testing/logtest"
)

func TestInvalidOptionsAreRefused(t *testing.T) {
	log := logtest.Log(t, "0 a ok acquire")
	for want, options := range map[string]Options{
		"--clocks -1s: want 0s or more":             {Clocks: -time.Second},
		"--term -1s: want more than 0s":             {Term: -time.Second},
		"a lock that never expires has no TTL":      {Term: time.Second, NeverExpires: true},
		"--failed-release no: want held or unknown": {FailedRelease: "no"},
		"--again no: want counts or once":           {Again: "no"},
		"--unreleased no: want held or expired":     {Unreleased: "no"},
	} {
		_, err := Log(log, options)
		assert.ErrorContains(t, err, want)
	}
}

func TestEveryCaseOfAQuestionIsAnOption(t *testing.T) {
	questions := Questions(&logtest.Log(t, "0 a ok acquire; 1 a ok acquire; 2 a fail release").Log)
	require.Len(t, questions, 2)
	for _, pick := range []func(Question) Case{func(q Question) Case { return q.Either }, func(q Question) Case { return q.Or }} {
		options := Options{FailedRelease: pick(questions[0]).Value, Again: pick(questions[1]).Value}
		require.NoError(t, options.Validate())
		for _, q := range questions {
			assert.Equal(t, pick(q).Value, options.answer(&q), q.Flag)
		}
	}
}
