package main

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/base/escape"
	"locksim/internal/base/outfile"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/testreport"
	"locksim/report"
	"locksim/trial"
	"locksim/web"
)

// testOutput says how simrun test and simrun merge present a result.
type testOutput struct {
	allow        []string
	require      string
	format       format
	verbose      bool
	junit, sarif string
	show, save   string
	pictures
}

func (o *testOutput) flags(f *pflag.FlagSet) {
	o.format = text
	f.StringSliceVar(&o.allow, "allow", nil, "accept the findings of `RULE`; may be repeated")
	f.StringVar(&o.require, "require", "", "with `data-safe`: also fail unless the data is safe under every fault")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "show every finding, every fault and all that was not tested")
	f.Var(&o.format, "format", "text or json")
	f.StringVar(&o.junit, "junit", "", "write the result as JUnit XML to `FILE`")
	f.StringVar(&o.sarif, "sarif", "", "write the findings as SARIF to `FILE`, for code scanning")
	o.pictures.flags(f)
}

const dataSafe = "data-safe"

func (o *testOutput) validate() error {
	if o.require != "" && o.require != dataSafe {
		return usage("--require %s: want %s", o.require, dataSafe)
	}
	for _, rule := range o.allow {
		if _, err := rules.Index(rule); err != nil {
			return usage("--allow: %v", err)
		}
	}
	return nil
}

// present writes all outputs, and returns the exit code for the result.
func (t *programTest) present(ctx context.Context, found *findings.Report) error {
	var command []string
	if t.isCommand() {
		command = t.command.Flags().Args()
	}
	result := testreport.New(found, testreport.Options{
		Program: t.path(), Command: command, Allow: t.allow, RequireDataSafe: t.require == dataSafe,
		Replay: func(id string) string { return "simrun test " + escape.Command(t.replayWords("--show", id)...) },
	})
	t.result = result
	if t.save != "" && len(result.Examples) == 0 {
		t.warn("%s is not written: the test found no run to save", t.save)
	}
	var err error
	switch {
	case t.show != "" && len(result.Examples) > 0:
		err = t.showExample(ctx, found, result)
	case t.quiet:
		err = t.draw(ctx, found, result)
	case t.format == json:
		err = cmp.Or(wrote(result.WriteJSON(t.app.out)), t.draw(ctx, found, result))
	case t.verbose:
		err = cmp.Or(wrote(result.WriteText(t.app.out, t.layout())), t.draw(ctx, found, result))
	default:
		err = cmp.Or(wrote(result.WriteBrief(t.app.out, t.layout())), t.draw(ctx, found, result))
	}
	// One output that fails must not cost the others.
	err = cmp.Or(err, writeReport("--junit", t.junit, result.WriteJUnit), writeReport("--sarif", t.sarif, result.WriteSARIF))
	if err != nil {
		return err
	}
	switch result.Status {
	case testreport.Fail:
		return &exit{code: exitUnexpected}
	case testreport.Inconclusive:
		return &exit{code: exitUndecided}
	}
	return nil
}

// writeReport writes the file that a flag names, if any.
func writeReport(flag, path string, write func(io.Writer) error) error {
	if path == "" {
		return nil
	}
	if err := outfile.WriteFunc(path, write); err != nil {
		return usage("%s: %v", flag, err)
	}
	return nil
}

// replay runs an example again, with the options that the explorer has chosen.
func (t *programTest) replay(ctx context.Context, found *findings.Report, example testreport.Example) (trial.Spec, *trial.Result, error) {
	_, target, err := t.target(ctx)
	if err != nil {
		return trial.Spec{}, nil, err
	}
	if _, target.Program.Options, err = process.ParseName(found.ProgramOf(example.Case)); err != nil {
		return trial.Spec{}, nil, usage("%v", err)
	}
	spec, err := target.Spec(example.Case)
	if err != nil {
		return spec, nil, usage("%v", err)
	}
	run, err := trial.Run(spec)
	if err != nil {
		return spec, nil, failed("%v", err)
	}
	return spec, &run, nil
}

func (t *programTest) showExample(ctx context.Context, found *findings.Report, result *testreport.Result) error {
	var ids []string
	for _, example := range result.Examples {
		ids = append(ids, example.ID)
	}
	i := slices.Index(ids, t.show)
	if i < 0 {
		return usage("--show %s: this test has no such finding or row: want one of %s", t.show, strings.Join(ids, ", "))
	}
	example := result.Examples[i]
	spec, run, err := t.replay(ctx, found, example)
	if err != nil {
		return err
	}
	ruling := amend(result, i, run)
	if t.save != "" {
		if err := saveRun(t.save, spec, ruling); err != nil {
			return usage("--save: %v", err)
		}
	}
	if t.format == json {
		err = result.WriteJSON(t.app.out)
	} else if err = result.WriteExample(t.app.out, i, t.layout()); err == nil {
		err = report.Story(t.app.out, "", run, example.Replay, t.layout())
	}
	if err != nil {
		return wrote(err)
	}
	shown := report.Shown(example.Title, run, example.Replay)
	result.Blame(i, shown.Picture)
	return t.pictures.save(&web.Page{Title: "simrun test " + t.path(), Caveat: result.Caveat(), Runs: []web.Run{shown}})
}

// draw writes the page, with a picture of each example.
func (t *programTest) draw(ctx context.Context, found *findings.Report, result *testreport.Result) error {
	if !t.wanted() {
		return nil
	}
	var runs []web.Run
	for i, example := range result.Examples {
		_, run, err := t.replay(ctx, found, example)
		if err != nil {
			return err
		}
		amend(result, i, run)
		runs = append(runs, report.Shown(example.Title, run, example.Replay))
	}
	page, err := result.Page(runs)
	if err != nil {
		return failed("%v", err)
	}
	return t.pictures.save(page)
}
