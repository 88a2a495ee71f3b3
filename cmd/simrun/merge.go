package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"locksim/internal/experiment/shardfile"
	"locksim/scenarios"
)

// merge is the command that puts shards together.
func (a *app) merge() *cobra.Command {
	var output testOutput
	c := &cobra.Command{
		Use:     "merge FOLDER...",
		Short:   "Combine the results of a sharded search",
		Example: "  simrun break mine.txt --together 2 --shard 3/16 --out parts\n  simrun merge parts",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, folders []string) error {
			shards, err := shardfile.Read(folders)
			switch {
			case err != nil:
				return usage("%v", err)
			case shards[0].Test != nil:
				return a.mergeTest(c.Context(), shards, output)
			case output.junit != "" || output.sarif != "" || len(output.allow) > 0 || output.require != "":
				return usage("--sarif, --junit, --allow and --require: want the shards of simrun test")
			}
			return a.mergeSearch(c.Context(), shards, output, folders[0])
		},
	}
	output.flags(c.Flags())
	return c
}

// mergeSearch presents the shards of a scenario's search as one result.
func (a *app) mergeSearch(ctx context.Context, shards shardfile.Set, output testOutput, folder string) error {
	first := shards[0]
	own, err := scenarios.Read(first.File, first.Text, a.program)
	if err != nil {
		return usage("%v", err)
	}
	spec, err := own[0].Spec(0)
	if err != nil {
		return usage("%v", err)
	}
	whole, err := shards.SearchReport(spec)
	if err != nil {
		return usage("%v", err)
	}
	h, missing := hunt{app: a, Profile: first.Profile, format: output.format, pictures: output.pictures}, shards.Missing()
	if err := h.show(ctx, first.File, spec, &whole, missing); err != nil || missing == "" {
		return err
	}
	return &exit{exitUndecided, fmt.Sprintf("%s: repeat the search command for each, with --shard I/%d --out %s", missing, first.Part.Of, folder)}
}

// mergeTest presents the shards of a program's test as one result.
func (a *app) mergeTest(ctx context.Context, shards shardfile.Set, output testOutput) error {
	first, t := shards[0], a.newProgramTest()
	if err := t.command.ParseFlags(first.Test.Arguments); err != nil || t.path() == "" {
		return usage("shard %s has the arguments %q: want those of simrun test", first.Part, first.Test.Arguments)
	}
	t.testOutput, t.allow = output, slices.Concat(output.allow, first.Test.Allow)
	t.require = cmp.Or(t.require, first.Test.Require)
	if err := t.testOutput.validate(); err != nil {
		return err
	}
	t.secrets.Add(first.Test.Secrets...)
	return t.present(ctx, shards.TestReport())
}
