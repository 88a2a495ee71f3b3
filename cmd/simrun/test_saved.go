package main

import (
	jsonencoding "encoding/json"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/base/outfile"
	"locksim/internal/harness/testreport"
	"locksim/scenarios"
	"locksim/trial"
)

// amend makes the replay of an example show the verdict that its finding breaks. It returns what that has taken, or nil.
func amend(result *testreport.Result, example int, run *trial.Result) *testreport.Ruling {
	ruling := result.RulingOn(example, run)
	if ruling != nil {
		ruling.Amend(run)
	}
	return ruling
}

// saveRun writes a scenario file, with a ruling unless that is nil.
func saveRun(file string, spec trial.Spec, ruling *testreport.Ruling) error {
	scenario, err := scenarios.Write(spec)
	if err != nil {
		return err
	}
	if ruling != nil {
		text, err := jsonencoding.Marshal(ruling)
		if err != nil {
			return err
		}
		version, rest, _ := strings.Cut(scenario, "\n")
		scenario = version + "\nfinding: " + string(text) + "\n" + rest
	}
	return outfile.Write(file, []byte(scenario))
}

// applyFinding makes a run show the finding that its scenario was saved with, if it is still the same run.
func (b *batch) applyFinding(run *trial.Result) error {
	if b.scenario.Finding == "" {
		return nil
	}
	var ruling testreport.Ruling
	if err := jsonencoding.Unmarshal([]byte(b.scenario.Finding), &ruling); err != nil {
		return usage("%s: finding: %v: want the line as simrun test --save has written it, or none", b.scenario.File(), err)
	}
	if !ruling.Amend(run) && b.runs == 1 {
		b.warn("this run differs from the one that was saved for %s, and only simrun test can tell whether that is fixed",
			escape.Line(ruling.Rule))
	}
	return nil
}
