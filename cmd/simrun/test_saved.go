package main

import (
	"cmp"
	"context"
	jsonencoding "encoding/json"
	"slices"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/base/outfile"
	"locksim/internal/harness"
	"locksim/internal/harness/testreport"
	"locksim/scenarios"
	"locksim/trial"
)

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

// applyFinding makes a run show the finding that its scenario was saved with. If it is no longer the same run, the test decides.
func (b *batch) applyFinding(ctx context.Context, spec trial.Spec, run *trial.Result) error {
	if b.scenario.Finding == "" {
		return nil
	}
	var ruling testreport.Ruling
	var saved harness.Saved
	err := jsonencoding.Unmarshal([]byte(b.scenario.Finding), &ruling)
	if err == nil && ruling.Test != nil {
		err = jsonencoding.Unmarshal(ruling.Test, &saved)
	}
	if err != nil {
		return usage("%s: finding: %v: want the line as simrun test --save has written it, or none", b.scenario.File(), err)
	}
	differs := "this run differs from the one that was saved for " + escape.Line(ruling.Rule)
	switch {
	case ruling.IsOn(run) && (ruling.Test == nil || saved.Evidence == harness.Digest(b.lab.runner.World())):
		ruling.Amend(run)
	case b.runs > 1:
	case ruling.Test == nil || b.schedule != "" || len(b.set) > 0:
		b.warn("%s, and only simrun test can tell whether that is fixed", differs)
	default:
		b.warn("%s, so the program is tested again", differs)
		return b.retest(ctx, saved, spec, ruling.Rule, run)
	}
	return nil
}

// retest says whether a finding is fixed. If the saved run still has it, that shows its verdict.
func (b *batch) retest(ctx context.Context, saved harness.Saved, spec trial.Spec, rule string, run *trial.Result) error {
	result, err := saved.Retest(ctx, spec, rule, b.load)
	if err != nil {
		return cmp.Or(interrupted(ctx.Err()), usage("%s: finding: %v", b.scenario.File(), err))
	}
	i := slices.IndexFunc(result.Findings, func(f testreport.Finding) bool { return f.Rule == rule })
	switch {
	case i >= 0:
		f, where := &result.Findings[i], "in another run"
		if ruling := result.RulingOn(i, run); saved.IsCase(result.Examples[i].Case) {
			where = "in this run"
			ruling.Amend(run)
		}
		b.warn("%s is not fixed; it shows %s, at %s: %s", rule, where, escape.Line(f.Site.String()), escape.Line(f.Detail))
	case result.Caveat() != "":
		b.warn("%s does not show, but the test is inconclusive. %s", rule, escape.Line(result.Caveat()))
	default:
		b.warn("%s is fixed: none of %d runs shows it. The whole test: %s", rule, result.Runs, escape.Line(result.Summary()))
	}
	return nil
}
