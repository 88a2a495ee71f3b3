package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"locksim/faults"
	"locksim/history"
	"locksim/internal/base/limits"
	"locksim/internal/base/outfile"
	"locksim/internal/base/textfile"
	"locksim/report"
	"locksim/scenarios"
	"locksim/trial"
	"locksim/web"
)

// batch is one call of simrun with a scenario: one run or many.
type batch struct {
	*app
	*options
	scenario *scenarios.Scenario
	faults   faults.Schedule // of --schedule

	lab   lab
	all   report.Run // all runs together, where a share of them is expected
	tally report.Tally
	// page is the report of the run that will be shown: the first that is not as
	// expected, or the first. bad: it is not.
	page bytes.Buffer
	bad  bool
	// failures counts the runs in which the simulator failed; failure is about the
	// first.
	failures int
	failure  error
	// capped is set if a run hit limits.MaxEvents.
	capped bool
}

// batch runs a scenario as often as o says.
func (a *app) batch(ctx context.Context, o *options) error {
	b := &batch{app: a, options: o}
	defer b.lab.close()
	if err := b.prepare(); err != nil {
		return err
	}
	done, err := b.each(ctx)
	if err == nil {
		err = b.summary()
	}
	if b.capped {
		fmt.Fprintf(b.err, "simrun: a run is limited to %d events, even with a larger bound: shorten the horizon, or retry less often\n", limits.MaxEvents)
	}
	switch {
	case err != nil:
		return err
	case done < o.runs:
		return &exit{exitInterrupted, fmt.Sprintf("interrupted after %d of %d runs", done, o.runs)}
	}
	return b.outcome()
}

// prepare finds out what is to be run, and what must come out.
func (b *batch) prepare() error {
	if b.options.scenario == "-" && b.schedule == "-" {
		return usage("--schedule -: the standard input holds the scenario already: want a file for one of them")
	}
	var err error
	if b.scenario, err = b.find(b.options.scenario); err != nil {
		return err
	}
	for _, setting := range b.set {
		key, value, ok := strings.Cut(setting, "=")
		if !ok {
			return usage("--set %s: want KEY=VALUE", setting)
		}
		if err := b.scenario.Set(key, value); err != nil {
			return usage("--set %s: %v", setting, err)
		}
	}
	b.all = report.Run{Scenario: b.scenario, Schedule: b.schedule}
	if b.schedule != "" {
		if err := b.readSchedule(); err != nil {
			return err
		}
	} else {
		b.all.Expected = b.scenario.Expected()
	}
	if !b.counted && b.share() {
		b.runs = b.all.Expected.Share.Runs
	}
	switch {
	case b.runs < 1:
		return usage("--runs %d: want a whole number, 1 or more", b.runs)
	case b.seed > math.MaxUint64-uint64(b.runs-1):
		return usage("--seed %d --runs %d: the last seed would be greater than %d", b.seed, b.runs, uint64(math.MaxUint64))
	}
	return nil
}

// share tells whether the runs are judged together.
func (b *batch) share() bool { return b.all.Expected != nil && b.all.Expected.Share != nil }

// readSchedule reads the schedule that takes the place of the scenario's own.
func (b *batch) readSchedule() error {
	var content string
	var err error
	if b.schedule == "-" {
		content, err = textfile.ReadAll(b.in)
	} else {
		content, err = textfile.ReadFile(b.schedule)
	}
	if err != nil {
		return usage("--schedule: %v", err)
	}
	if b.faults, err = faults.Parse(content); err != nil {
		return usage("%s: %v", b.source(), err)
	}
	return nil
}

// source is how the schedule's file is called in an error.
func (b *batch) source() string {
	if b.schedule == "-" {
		return "standard input"
	}
	return b.schedule
}

// each does all runs, or those that come before the context is done, and returns
// how many that were.
func (b *batch) each(ctx context.Context) (done int, err error) {
	bar := newBar(b.err, b.runs)
	defer bar.clear()
	for done = range b.runs {
		if ctx.Err() != nil {
			return done, nil
		}
		if err := b.one(ctx, b.seed+uint64(done)); err != nil {
			return done, err
		}
		bar.show(done + 1)
	}
	return b.runs, nil
}

// one does the run with a seed.
func (b *batch) one(ctx context.Context, seed uint64) error {
	spec, err := b.scenario.Spec(seed)
	if err != nil {
		return usage("%v", err)
	}
	if b.schedule != "" {
		spec.Schedule = b.faults
	}
	result, err := b.lab.run(&spec)
	switch {
	case errors.Is(err, trial.ErrSpec):
		return b.refused(seed, err)
	case err != nil:
		if b.failures++; b.failures == 1 {
			b.failure = fmt.Errorf("%s with seed %d: %w", b.scenario.Name, seed, err)
		}
		return nil
	}
	if err := b.applyFinding(ctx, spec, &result); err != nil {
		return err
	}
	b.capped = b.capped || spec.Bound == limits.MaxEvents && result.History.Stopped == history.Bound
	if b.trace != "" && seed == b.seed {
		if err := writeTrace(b.trace, result.History); err != nil {
			return usage("--trace: %v", err)
		}
	}
	r := b.all
	r.Seed, r.Result = seed, &result
	b.tally.Add(&r)
	b.all.Count(&result)
	if b.format == json {
		if err := report.JSON(b.out, &r); err != nil || !b.wanted() {
			return wrote(err)
		}
	}
	return b.keep(&r)
}

// refused is the error about a spec that cannot be run.
func (b *batch) refused(seed uint64, err error) error {
	what := strings.TrimPrefix(err.Error(), trial.ErrSpec.Error()+": ")
	var misfit *faults.FitError
	switch {
	case b.schedule != "" && errors.As(err, &misfit):
		return usage("%s: line %d: %v", b.source(), misfit.Line, misfit)
	case b.schedule != "":
		return usage("%s: %s", b.source(), what)
	}
	if placed := b.scenario.Refused(seed, err); placed != nil {
		return usage("%v", placed)
	}
	return usage("%s: %s", b.scenario.File(), what)
}

// keep writes the page on r, if it is to be shown.
func (b *batch) keep(r *report.Run) error {
	bad := r.Judgement() == report.NotAsExpected
	if b.bad || b.page.Len() > 0 && !bad {
		return nil
	}
	if b.schedule == "" {
		var err error
		if r.Control, err = control(b.scenario, r.Seed); err != nil {
			return err
		}
	}
	b.bad = bad
	b.page.Reset()
	if err := report.Text(&b.page, r, b.layout()); err != nil {
		return wrote(err)
	}
	if !b.wanted() {
		return nil
	}
	shown := r.Shown("")
	shown.Picture.AddCaveat(r.TooShort())
	return b.save(&web.Page{Title: r.Scenario.Name, Runs: []web.Run{shown}})
}

// summary writes the page, and with more than one run how they all came out.
func (b *batch) summary() error {
	switch {
	case b.tally.Runs() == 0:
		return nil
	case b.format == json && b.share():
		return wrote(report.ShareJSON(b.out, &b.all))
	case b.format == json:
		return nil
	}
	if b.runs > 1 {
		b.page.WriteByte('\n')
		if err := b.tally.Text(&b.page, b.layout()); err != nil {
			return wrote(err)
		}
	}
	if b.share() {
		if err := report.Share(&b.page, &b.all, b.layout()); err != nil {
			return wrote(err)
		}
	}
	_, err := b.out.Write(b.page.Bytes())
	return wrote(err)
}

// outcome is the exit code of the runs: what is worst comes first.
func (b *batch) outcome() error {
	switch {
	case b.failures > 1:
		return failed("the simulator failed in %d of %d runs, first: %v", b.failures, b.runs, b.failure)
	case b.failures == 1:
		return failed("the simulator failed: %v", b.failure)
	case b.tally.Count(report.NotAsExpected) > 0, b.share() && b.all.Together() == report.NotAsExpected:
		return &exit{code: exitUnexpected}
	case b.tally.Count(report.Undecided) > 0:
		return &exit{code: exitUndecided}
	}
	return nil
}

// writeTrace writes h to a file.
func writeTrace(name string, h *history.History) error {
	return outfile.WriteFunc(name, func(w io.Writer) error { return history.Encode(w, h) })
}
