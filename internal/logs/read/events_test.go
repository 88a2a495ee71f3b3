package read_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/logs/audit"
	"locksim/internal/logs/interpret"
	"locksim/internal/logs/oplog"
	"locksim/internal/logs/read"
)

const eventPrefix = "time=2026-01-31T02:13:07Z process=w1 lock=a "

func TestEventNamesAndBooleans(t *testing.T) {
	type event struct {
		verb    oplog.Verb
		outcome oplog.Outcome
	}
	for fields, want := range map[string]event{
		"event=lock_acquired":                    {oplog.Acquire, oplog.Succeeded},
		"event=LockReleased":                     {oplog.Release, oplog.Succeeded},
		`event="acquiring lock"`:                 {oplog.Acquire, oplog.Invoked},
		"event=lock.acquire.failed":              {oplog.Acquire, oplog.Failed},
		"event=lock_not_acquired":                {oplog.Acquire, oplog.Failed},
		"event=lock_acquired success=false":      {oplog.Acquire, oplog.Failed},
		"op=acquire success=True":                {oplog.Acquire, oplog.Succeeded},
		"op=release success=false error=timeout": {oplog.Release, oplog.Indeterminate},
	} {
		l, err := readText(read.Options{}, eventPrefix+fields+"\n")
		require.NoError(t, err, fields)
		assert.Equal(t, want, event{l.Operations[0].Verb, l.Operations[0].Outcome}, fields)
	}
}

func TestUnknownEventsAreReported(t *testing.T) {
	for name, suspicious := range map[string]bool{"lock_force_acquired": true, "lock_contended": false} {
		l, err := readText(read.Options{}, eventPrefix+"event=lock_acquired\n"+eventPrefix+"event="+name+"\n")
		require.NoError(t, err)
		assert.Contains(t, l.Warnings[0], name)
		assert.Equal(t, suspicious, len(audit.Anomalies(l, interpret.Reading{}, false)) > 0, name)
	}
}
