package main

import (
	"bytes"
	stdjson "encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/logbook"
)

// checkAnswer is the part of the JSON output that a logbook.Result decides.
type checkAnswer struct {
	Result                            logbook.Outcome
	Summary                           string
	Assuming, Notes                   []string
	Promise, Belief, Damage, Progress struct{ Status check.Status }
	Anomalies                         []logbook.Anomaly
}

func answerOf(r *logbook.Result) checkAnswer {
	a := checkAnswer{
		Result: r.Outcome, Summary: r.Summary, Assuming: r.Assuming,
		Notes: append([]string{}, r.Notes...), Anomalies: append([]logbook.Anomaly{}, r.Anomalies...),
	}
	a.Promise.Status, a.Belief.Status = r.Verdicts.Promise.Status, r.Verdicts.Belief.Status
	a.Damage.Status, a.Progress.Status = r.Verdicts.Damage.Status, r.Verdicts.Progress.Status
	return a
}

func TestCheckAgreesWithLogbook(t *testing.T) {
	files, err := os.ReadDir("testdata/logs")
	require.NoError(t, err)
	exitCodes := map[logbook.Outcome]int{logbook.Pass: 0, logbook.Fail: exitUnexpected, logbook.Inconclusive: exitUndecided}
	seen := map[logbook.Outcome]int{}
	for _, file := range files {
		path := "testdata/logs/" + file.Name()
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		code, output := checkSample(t, file.Name(), "--format", "json")
		log, err := logbook.ReadSources(logbook.Options{}, logbook.Source{Name: path, Reader: bytes.NewReader(text)})
		if err != nil {
			assert.Equal(t, exitUsage, code, path)
			assert.Contains(t, output, err.Error(), path)
			continue
		}
		result, err := log.Check(logbook.CheckOptions{})
		require.NoError(t, err, path)
		var printed checkAnswer
		require.NoError(t, stdjson.Unmarshal([]byte(output), &printed), output)
		assert.Equal(t, answerOf(result), printed, path)
		assert.Equal(t, exitCodes[result.Outcome], code, path)
		seen[result.Outcome] = code
	}
	assert.Equal(t, exitCodes, seen, "the logs cover every outcome")
}

func TestCheckFlagsSetTheOptions(t *testing.T) {
	parse := func(args string) *checkCommand {
		c, flags := &checkCommand{}, pflag.NewFlagSet("check", pflag.ContinueOnError)
		c.addFlags(flags)
		require.NoError(t, flags.Parse(strings.Fields(args)))
		return c
	}
	assert.Equal(t, logbook.CheckOptions{NeverExpires: true}, parse("--term 1s --term none").judging)
	assert.Equal(t, logbook.CheckOptions{
		Term: time.Minute, Clocks: time.Second, FailedRelease: "held", Again: "once", Unreleased: "expired",
		Allow: []string{"cut-off", "zero-token"},
	}, parse("--term none --term 1m --clocks 1s --failed-release held --again once --unreleased expired "+
		"--allow cut-off --allow zero-token").judging)
	assert.Equal(t, logbook.Options{
		Fields: map[string]string{"lock": "key", "token": ""}, Events: map[string]string{"won": "acquired"},
		MarkerRemarks: true, DropDuplicates: true,
	}, parse("--field lock=key --field token= --event won=acquired --marker-remarks --drop-duplicates").options)
}
