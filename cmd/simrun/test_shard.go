package main

import (
	"context"
	"fmt"
	"slices"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/testreport"
)

// testShard is what a shard file holds for simrun test.
type testShard struct {
	// Arguments repeat the test, and Allow holds its --allow flags.
	Arguments, Allow []string
	Report           *explore.Report
}

func (t *programTest) writeShard(report *explore.Report) error {
	// Other shards may have their sources in another folder.
	for i := range report.Findings {
		stack := slices.Clone(report.Findings[i].Stack)
		for j := range stack {
			stack[j].File = testreport.Relative(stack[j].File)
		}
		report.Findings[i].Stack = stack
	}
	// The observed requests stand for the program, whose build depends on its folder.
	identity := fmt.Sprintf("%q %s", slices.Sorted(slices.Values(t.arguments())), report.Fingerprint)
	shard := done{File: t.path(), Text: identity, Profile: t.search.Profile, Together: t.search.Together, Part: t.shard,
		Runs: report.Runs, Version: partVersion, Test: &testShard{t.arguments(), t.allow, report}}
	return t.saveShard(t.out, &shard, len(report.Findings), t.format)
}

// mergeTest presents the shards of a program's test as one result.
func (a *app) mergeTest(ctx context.Context, shards []*done, output testOutput) error {
	first, t := shards[0], a.newProgramTest()
	if err := t.command.ParseFlags(first.Test.Arguments); err != nil || t.path() == "" {
		return usage("shard %s has the arguments %q: want those of simrun test", &first.Part, first.Test.Arguments)
	}
	t.testOutput, t.allow = output, slices.Concat(output.allow, first.Test.Allow)
	if err := t.testOutput.validate(); err != nil {
		return err
	}
	whole, merged := &explore.Report{}, map[int]bool{}
	for _, shard := range shards {
		if shard.Test == nil || shard.Test.Report == nil {
			return usage("shard %s has no report: run it again", &shard.Part)
		}
		if !merged[shard.Part.No] {
			merged[shard.Part.No] = true
			whole.Merge(shard.Test.Report)
		}
	}
	if absent := missing(shards); absent != "" {
		whole.Gaps = append(whole.Gaps, explore.Gap{What: "some shards", Reason: absent + " missing", Blocking: true})
	}
	return t.present(ctx, whole)
}
