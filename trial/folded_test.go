package trial_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"locksim/trial"
)

func TestFoldingNeverHidesAFault(t *testing.T) {
	t.Parallel()
	for _, schedule := range []string{
		">\n  at 1s kill c2  # NTP\n  before c1.write#1 kill c1",
		">-\n  # NTP\n  at 2s kill c1",
		">\n  at 1s kill c2\n  at 2s kill c1",
		">\n  at 1s kill c2 # it's\n  befor c1.write#1 kill c1",
		">\n  at 1s kill c2 # or at 2s kill c1\n  at 2s kill c1",
		">\n  at 1s partition c1|c2 # for\n  14s",
		"\"at 1s kill c2  # NTP\n  at 2s kill c1\"",
		"'at 1s kill c2  # it''s NTP\n  at\t2s kill c1'",
		"&faults >\n  at 1s kill c2  # NTP\n  at 2s kill c1",
		"\n  at 1s kill c2\n  at 2s kill c1",
		"\n  at 1s kill c2  # NTP\n  at 2s kill c1",
		"at 1s kill c2  # NTP\n  at 2s kill c1",
	} {
		_, err := trial.Parse("schedule: " + schedule + "\nseed: 1\n")
		assert.ErrorContains(t, err, `want "schedule: |"`, schedule)
	}
}

func TestHarmlessFoldingIsAccepted(t *testing.T) {
	t.Parallel()
	for schedule, faults := range map[string]int{
		"|\n  at 1s kill c2  # NTP\n  at 2s kill c1":           2,
		">\n  at 1s kill c2  # NTP\n\n  at 2s kill c1":         2,
		`"at 1s kill c2  # NTP\nat 2s kill c1"`:                2,
		"\"at 1s kill c2  # NTP\\n\n  at 2s kill c1\"":         2,
		">\n  before c1.write#1\n  pause c1 gc\n  14s":         1,
		">\n  at 1s kill c2  # a crash\n  after the TTL is up": 1,
		">\n  at 1s kill c2\n  # at 2s kill c1":                1,
	} {
		spec, err := trial.Parse("schedule: " + schedule + "\n")
		assert.NoError(t, err, schedule)
		assert.Len(t, spec.Schedule, faults, schedule)
	}
}

func TestFoldingNeverHidesSQL(t *testing.T) {
	t.Parallel()
	for options, hides := range map[string]bool{
		"schema: >\n      CREATE TABLE a (); -- first\n      CREATE TABLE b ();": true,
		"invariants:\n    - \"SELECT true -- always\n      AND false\"":          true,
		"schema: |\n      CREATE TABLE a (); -- first\n      CREATE TABLE b ();": false,
		"invariants:\n    - >\n      SELECT '--' = a\n      FROM b -- last":      false,
	} {
		_, err := trial.Parse("resources:\n- postgres:\n    " + options + "\n")
		if hides {
			assert.ErrorContains(t, err, "to the SQL comment above it", options)
		} else {
			assert.NoError(t, err, options)
		}
	}
}

func TestCommentInsideAPlainScriptIsAnError(t *testing.T) {
	t.Parallel()
	_, err := trial.Parse("clients:\n  c1: acquire; work 1s  # slow\n    ; release\n")
	assert.Error(t, err)
}
