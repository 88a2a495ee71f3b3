package rules_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/redis"
	"locksim/models/resource"
	"locksim/tell"
)

type proc = *guesttest.Process

// program is an example that is tested against Redis, as simrun test would.
type program struct {
	// main is the program, or nil for job.
	main guesttest.Program
	job  recipe.Job
	// needsMarkers means that the job's bug cannot be seen in its requests alone.
	needsMarkers bool
	// system is nil for one server.
	system models.System
	// profile has the faults that reveal the bug, and is "pauses" if empty. A
	// thorough test injects all faults.
	profile string
	// once holds the patterns of --once.
	once []string
	// requests holds those of --request.
	requests []string
	// raced makes them those of --race.
	raced bool
}

func (p program) judge(t *testing.T) (found []finding) {
	if p.main == nil {
		p.main = p.job.Run
	}
	if p.system == nil {
		p.system = redis.SetNX{}
	}
	switch {
	case thorough.On():
		p.profile = "anything"
	case p.profile == "":
		p.profile = "pauses"
	}
	target := runner.Target{Program: process.Program{Path: "job", Runtime: p.main}, System: p.system,
		Resources: []models.Resource{resource.Plain("doc")}, OtherTraffic: true, Once: p.once}
	target.Program.Requests, target.Raced = p.requests, p.raced
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Profile(p.profile)})
	require.NoError(t, err)

	result := testreport.New(report, testreport.Options{Program: "job", Replay: func(id string) string { return id }})
	var text strings.Builder
	require.NoError(t, result.WriteText(&text, tell.Options{}))
	t.Log(&text)
	require.NotEqual(t, testreport.Inconclusive, result.Status)
	for _, f := range result.Findings {
		found = append(found, finding{f.Rule, f.Level, guest.Site{File: f.File, Line: f.Line}})
	}
	return found
}
