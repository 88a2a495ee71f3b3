package read_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/logs/interpret"
	"locksim/internal/logs/read"
	"locksim/internal/testing/logtest"
)

func identifiedBy(fields string) string { return renderWith(`"process":"$WHO"`, fields) }

func TestDistinctProcessesAreNotMerged(t *testing.T) {
	for fields, mappings := range map[string]map[string]string{
		`"process":1,"hostname":"$WHO"`:       nil,
		`"process":1,"pod":"$WHO"`:            nil,
		`"worker":1,"host":"$WHO"`:            nil,
		`"worker":"$WHO","host":"a"`:          nil,
		`"workerId":"$WHO","pod":"a","pid":1`: nil,
		`"pid":1,"host":"$WHO"`:               {"process": "pid"},
		`"process":"main","box":"$WHO"`:       {"host": "box"},
	} {
		l, err := readText(read.Options{Fields: mappings}, identifiedBy(fields))
		require.NoError(t, err, fields)
		assert.Equal(t, 1497*time.Millisecond, verdictsOn(logtest.History(l, interpret.Reading{Counts: true})).Belief.Total, fields)
		assert.Empty(t, l.Warnings, fields)
	}
}

func TestAmbiguousProcessesAreReported(t *testing.T) {
	_, err := readText(read.Options{}, identifiedBy(`"host":"a","level":"info","thread_name":"$WHO"`))
	require.ErrorContains(t, err, "pass --field process=thread_name, or")
	_, err = readText(read.Options{}, identifiedBy(`"by":"$WHO","region":"eu"`))
	require.ErrorContains(t, err, "other fields in this log: by, region")

	l, err := readText(read.Options{}, identifiedBy(`"process":"main","host":"$WHO"`))
	require.NoError(t, err)
	require.True(t, l.InferredProcesses)
	require.Contains(t, l.Warnings[0], "--field host=")

	l, err = readText(read.Options{}, strings.Replace(identifiedBy(`"process":1,"host":"$WHO"`), `,"host":"w2"`, "", 1))
	require.NoError(t, err)
	require.True(t, l.Unreliable)
}

func TestOnePIDInSeveralFiles(t *testing.T) {
	text := identifiedBy(`"process":1`)
	readBoth := func(options read.Options) *read.Log {
		l, err := read.Sources(options, read.Source{Name: "w1", Reader: strings.NewReader(reorder(text, 0, 1, 4, 5))}, read.Source{Name: "w2", Reader: strings.NewReader(reorder(text, 2, 3))})
		require.NoError(t, err)
		return l
	}
	require.Contains(t, readBoth(read.Options{}).Warnings[0], "--field process= ")
	require.Equal(t, logtest.History(cleanLog(t), interpret.Reading{}), logtest.History(readBoth(read.Options{Fields: map[string]string{"process": ""}}), interpret.Reading{}))
}

func TestAWriteNeedsOnlyAHostAndAResource(t *testing.T) {
	const write = `{"time":"2026-01-31T02:13:11Z","host":"w2","op":"write","success":true,"resource":"doc"}`
	l, err := readText(read.Options{}, identifiedBy(`"host":"$WHO"`)+write+"\n")
	require.NoError(t, err)
	require.Equal(t, 7, l.Lines)
}
