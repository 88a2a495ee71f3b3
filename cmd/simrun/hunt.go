package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"

	"github.com/spf13/pflag"

	"locksim/internal/experiment"
	"locksim/internal/experiment/shardfile"
	"locksim/scenarios"
	"locksim/search"
	"locksim/trial"
)

// hunt is a search for what breaks one run, by any faults together.
type hunt struct {
	*app
	Profile  string // no more goes wrong than it allows
	Together int    // how many faults are tried together everywhere
	shard    experiment.Shard
	out      string
	format   format
	pictures
}

// flags says when there is such a search.
func (h *hunt) flags(f *pflag.FlagSet, when string) {
	f.IntVar(&h.Together, "together", 1, when+": try all schedules of up to `N` faults; 2 can take hours, and 3 far longer")
	f.StringVar(&h.Profile, "profile", search.Anything.Name, when+": inject only the faults of `PROFILE`, one of "+experiment.ProfileNames())
	f.Var(&h.shard, "shard", when+": run shard I of N, to split the search across machines")
	f.StringVar(&h.out, "out", "", "with --shard: write the shard's results to `FOLDER`, for simrun merge")
}

// random is how many schedules are tried by chance, besides.
const random = 1000

// file searches in the run of a scenario file.
func (h *hunt) file(ctx context.Context, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return usage("%v", err)
	}
	return h.text(ctx, path, string(text))
}

// text searches in the run of a scenario, and shows each find as small as it gets.
func (h *hunt) text(ctx context.Context, path, text string) error {
	switch {
	case h.Together < 1 || h.Together > 3:
		return usage("--together %d: want 1 to 3", h.Together)
	case h.shard.IsWhole() != (h.out == ""):
		return usage("--shard and --out: want both, such as --shard 1/16 --out parts")
	}
	if err := h.prepareShard(h.shard, h.out, &h.pictures); err != nil {
		return err
	}
	p, err := search.Named(h.Profile)
	if err != nil {
		return usage("%v", err)
	}
	own, err := scenarios.Read(path, text, h.program)
	if err != nil {
		return usage("%v", err)
	}
	spec, err := own[0].Spec(0)
	if err != nil {
		return usage("%v", err)
	}
	h.announce(spec, p)
	bar := newBar(h.err, 100)
	o := search.Options{Together: h.Together, Random: random}
	found, err := search.Deal(ctx, spec, p, o, shardfile.Slices(h.shard), func(done float64) { bar.show(int(100 * done)) })
	bar.clear()
	if placed := own[0].Refused(0, err); placed != nil {
		return usage("%v", placed)
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		return usage("%s: %v", path, err)
	}
	if h.shard.IsWhole() {
		return h.show(ctx, path, spec, &found, "")
	}
	if err != nil {
		return &exit{exitInterrupted, fmt.Sprintf("interrupted: shard %s is incomplete and was not written", h.shard)}
	}
	searched := shardfile.Search{File: path, Text: text, Profile: h.Profile, Together: h.Together, Part: h.shard}
	return h.saveShard(h.out, shardfile.FromSearch(searched, &found), h.format)
}

// announce estimates the size of a search of combinations, which may print nothing else for hours.
func (h *hunt) announce(spec trial.Spec, p search.Profile) {
	if h.Together == 1 {
		return
	}
	// The single faults are counted before the first of them is run.
	survey, err := search.Search(spec, p, search.Options{Together: 1, Runs: 2, Random: 1})
	if err != nil || survey.Dangers == 0 {
		return // The search itself reports the error, or the violation that needs no fault.
	}
	runs := 1.0
	for n := 1; n <= h.Together; n++ {
		runs *= float64(survey.Dangers) / float64(n)
	}
	runs = (runs + random) * float64(len(shardfile.Slices(h.shard))) / search.Slices
	magnitude := math.Pow10(int(math.Log10(runs)))
	fmt.Fprintf(h.err, "--together %d: roughly %.0f runs, from %d single faults.\n", h.Together, math.Ceil(runs/magnitude)*magnitude, survey.Dangers)
	if h.shard.IsWhole() {
		fmt.Fprintln(h.err, "--profile narrows the search, --shard splits it, Ctrl-C shows partial results.")
	}
}
