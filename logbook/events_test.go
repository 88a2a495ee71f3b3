package logbook

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const eventPrefix = "time=2026-01-31T02:13:07Z process=w1 lock=a "

func TestEventNamesAndBooleans(t *testing.T) {
	for fields, want := range map[string]event{
		"event=lock_acquired":                    {acquire, succeeded},
		"event=LockReleased":                     {release, succeeded},
		`event="acquiring lock"`:                 {acquire, invoked},
		"event=lock.acquire.failed":              {acquire, failed},
		"event=lock_not_acquired":                {acquire, failed},
		"event=lock_acquired success=false":      {acquire, failed},
		"op=acquire success=True":                {acquire, succeeded},
		"op=release success=false error=timeout": {release, indeterminate},
	} {
		l, err := readText(Options{}, eventPrefix+fields+"\n")
		require.NoError(t, err, fields)
		assert.Equal(t, want, event{l.operations[0].verb, l.operations[0].outcome}, fields)
	}
}

func TestUnknownEventsAreReported(t *testing.T) {
	for name, suspicious := range map[string]bool{"lock_force_acquired": true, "lock_contended": false} {
		l, err := readText(Options{}, eventPrefix+"event=lock_acquired\n"+eventPrefix+"event="+name+"\n")
		require.NoError(t, err)
		assert.Contains(t, l.Warnings[0], name)
		assert.Equal(t, suspicious, len(l.Anomalies(Reading{})) > 0, name)
	}
}
