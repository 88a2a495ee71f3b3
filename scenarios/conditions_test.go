package scenarios_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/scenarios"
)

// conditional returns a scenario whose only fault depends on a condition on the parameter p.
func conditional(t *testing.T, usual, condition string) *scenarios.Scenario {
	text := fmt.Sprintf("-- params --\np: %s\n-- spec --\nclients: {c1: work 1s}\n[%s] schedule: at 0s kill c1\n-- run one --\nprogress ok\n", usual, condition)
	own, err := scenarios.Read("a.txt", text, nil)
	require.NoError(t, err)
	return own[0]
}

func TestConditionsCompareByValue(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		usual, condition, set string
		faults                int
	}{
		{"10s", "p=10000ms", "p=10000ms", 1},
		{"10s", "p=10000ms", "", 1},
		{"10000ms", "p=1s|10s", "", 1},
		{"1s", "p=60s", "p=1m", 1},
		{"+5s", "p=5s", "", 1},
		{"0s", "p=0", "", 1},
		{"3", "p=03", "", 1},
		{"10s", "p=1s|10s p=10s", "", 1},
		{"10s", "p=10001ms", "", 0},
		{"10s", "p=none", "", 0},
		{"9007199254740993", "p=9007199254740992", "", 0},
	} {
		s, err := conditional(t, c.usual, c.condition).With(c.set)
		require.NoError(t, err, c)
		spec, err := s.Spec(0)
		require.NoError(t, err, c)
		assert.Len(t, spec.Schedule, c.faults, c)
	}
}

func TestImpossibleConditionsAreErrors(t *testing.T) {
	t.Parallel()
	for _, condition := range []string{"p=10", "p=10sec", "p=10s|", "p=10s p", "p=1s p=10s", "p=1s;2s", "p==10s"} {
		_, err := conditional(t, "10s", condition).Spec(0)
		assert.ErrorContains(t, err, "a.txt:5:2: p cannot ", condition)
	}
}

func TestExpectationIsFoundByValue(t *testing.T) {
	t.Parallel()
	s, err := conditional(t, "10000ms", "p=1s").With("p=10000ms")
	require.NoError(t, err)
	require.NotNil(t, s.Expected())
}

func TestNullDoesNotSelectADefault(t *testing.T) {
	t.Parallel()
	for _, null := range []string{"null", "Null", "NULL"} {
		assert.ErrorContains(t, scenarios.Find("gc-pause-redis").Set("ttl", null), "YAML reads as no value")
	}
	const text = "-- params --\nv: a\n-- spec --\nclients: {c1: write doc as $v}\nresources: [{store: {name: doc}}]\n"
	own, err := scenarios.Read("a.txt", text, nil)
	require.NoError(t, err)
	assert.NoError(t, own[0].Set("v", "null"), "a word in a script")
	own, err = scenarios.Read("a.txt", strings.Replace(text, "name: doc", "name: doc, check: $v", 1), nil)
	require.NoError(t, err)
	assert.ErrorContains(t, own[0].Set("v", "~"), "YAML reads as no value")
}

func TestProgramWithoutALoaderIsAnError(t *testing.T) {
	own, err := scenarios.Read("a.txt", "-- spec --\nclients: {c1: program worker.py}\n", nil)
	if err == nil {
		_, err = own[0].Spec(0)
	}
	require.ErrorContains(t, err, "client c1 runs the program worker.py")
}
