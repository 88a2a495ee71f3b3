package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"locksim/internal/base/escape"
	"locksim/internal/base/outfile"
	"locksim/models"
	"locksim/models/option"
	"locksim/models/resource"
	"locksim/report"
	"locksim/search"
	"locksim/trial"
	"locksim/web"
)

// question is what breaks one use of a lock, and what of the answer is wanted.
type question struct {
	search.Use
	about  models.About
	show   int    // the row whose run is; 0 for the table
	save   string // the file for that run
	format format
	pictures
}

func (q *question) flags(f *pflag.FlagSet) {
	for _, o := range option.Flags(&q.Store) {
		if o.Name == "check" {
			f.Var(&setting{&q.Store, o}, "store", "what the database checks on each write")
		}
	}
	f.IntVar(&q.show, "show", 0, "show the minimized counterexample for row `N` of the table")
	f.StringVar(&q.save, "save", "", "with --show: save the counterexample to `FILE`, to replay with simrun run FILE")
	q.pictures.flags(f)
}

// ask answers the question that the flags of c have put.
func (a *app) ask(c *cobra.Command, q *question) error {
	f := c.Flags()
	switch {
	case f.Changed("show") && q.show < 1:
		return usage("--show %d: want a row, 1 or more", q.show)
	case f.Changed("save") && q.save == "":
		return usage("--save: want a file name")
	case q.save != "" && q.show == 0:
		return usage("--save %s: requires --show N to select a row", q.save)
	}
	q.Store.Reads = q.Store.Check == resource.AtLeast
	ask := search.Ask
	if q.show > 0 {
		ask = search.Look
	}
	bar := newBar(a.err, 100)
	t, err := ask(c.Context(), q.Use, func(done float64) { bar.show(int(100 * done)) })
	bar.clear()
	if err != nil && !errors.Is(err, context.Canceled) {
		text := strings.TrimPrefix(err.Error(), trial.ErrSpec.Error()+": system: ")
		for _, option := range assumed(q.System, c) {
			if name, _, _ := strings.Cut(option, " "); strings.Contains(text, name) { // which nobody has asked for
				text += " (assumed: " + option + ")"
			}
		}
		text, _, _ = strings.Cut(text, "\ngoroutine ") // the stack of the simulator, where a program has panicked
		return usage("%s", text)
	}
	if q.show > 0 && err != nil {
		return &exit{exitInterrupted, "interrupted: the table is not done, so there is no row to show"}
	}
	if q.show > 0 {
		return a.story(report.Rows(t, q.about), q, again(c))
	}
	return cmp.Or(a.table(c, q, t), interrupted(err))
}

// table prints the fault table and writes the requested files.
func (a *app) table(c *cobra.Command, q *question, t *search.Table) error {
	err := confirm(t)
	if err != nil {
		return err
	}
	if q.format == json {
		err = report.BreaksJSON(a.out, report.Asked{Name: c.Name(), About: q.about, Table: t}, taken(t, c), again(c))
	} else {
		err = report.Breaks(a.out, t, q.about, taken(t, c), a.layout())
	}
	if err != nil || !q.wanted() {
		return wrote(err)
	}
	page, err := stories(t, q.about, taken(t, c), again(c))
	if err != nil {
		return err
	}
	return q.pictures.save(page)
}

// interrupted is the error of a search that was stopped, or nil.
func interrupted(err error) error {
	if err == nil {
		return nil
	}
	return &exit{exitInterrupted, "interrupted: the results are partial"}
}

// story shows the run behind a row of the table.
func (a *app) story(rows []report.Row, q *question, again string) error {
	if q.show > len(rows) {
		return usage("--show %d: want a row from 1 to %d", q.show, len(rows))
	}
	title, spec := rows[q.show-1].Title, search.Story(rows[q.show-1].Spec)
	example, err := report.Replay(title, spec)
	if err != nil {
		return failed("%v", err)
	}
	r := example.Result
	if q.save != "" {
		if err := outfile.Write(q.save, []byte(example.Scenario)); err != nil {
			return usage("--save: %v", err)
		}
	}
	if q.format == json {
		err = report.CounterexampleJSON(a.out, example, again)
	} else {
		err = report.Story(a.out, title+"\n"+search.Plot(&spec), &r, again, a.layout())
	}
	if err != nil {
		return wrote(err)
	}
	return q.pictures.save(&web.Page{Title: title, Runs: []web.Run{report.Shown(title, &r, again)}})
}

// stories are the runs behind all rows of the table, on a page that begins with the table.
func stories(t *search.Table, about models.About, taken, again string) (*web.Page, error) {
	p := &web.Page{Title: "What breaks " + about.Server, Faults: report.FaultTable(t, about, taken)}
	incomplete := func(a search.Answer) bool {
		return a.NotTested != "" || len(a.Coverage.Untested) > 0 && a.Coverage.Inconclusive() != ""
	}
	if t.Stopped || slices.ContainsFunc(t.Answers, incomplete) {
		p.Caveat = "The search is incomplete: some faults were not tested, or only partly."
	}
	for i, row := range report.Rows(t, about) {
		r, err := trial.Run(search.Story(row.Spec))
		if err != nil {
			return nil, failed("%v", err)
		}
		run := report.Shown(fmt.Sprintf("%d. %s", i+1, row.Title), &r, fmt.Sprintf("%s --show %d", again, i+1))
		run.Anchors = row.Dangers
		p.Runs = append(p.Runs, run)
	}
	return p, nil
}

// again is the command line that c was called with, but for the files that it writes.
func again(c *cobra.Command) string {
	words := strings.Fields(c.CommandPath())
	for _, path := range c.Flags().Args() {
		words = append(words, escape.Operand(path))
	}
	c.Flags().Visit(func(f *pflag.Flag) {
		value := f.Value.String()
		switch parsed, _ := f.Value.(*parsedFlag); {
		case slices.Contains([]string{"html", "svg", "porcupine", "save", "format"}, f.Name):
		case parsed != nil:
			for _, use := range parsed.uses {
				words = append(words, "--"+f.Name, use)
			}
		case f.NoOptDefVal == "":
			words = append(words, "--"+f.Name, value)
		case f.NoOptDefVal == value:
			words = append(words, "--"+f.Name)
		default:
			words = append(words, "--"+f.Name+"="+value)
		}
	})
	return escape.Command(words...)
}

// taken lists the options that have a value without having been asked for.
func taken(t *search.Table, c *cobra.Command) string {
	var list []string
	if t.Work > 0 && t.Program == nil && !c.Flags().Changed("work") {
		list = append(list, "--work "+t.Work.String())
	}
	for _, setting := range assumed(t.System, c) {
		list = append(list, "--"+setting)
	}
	return strings.Join(list, ", ")
}

// assumed lists the options of a system that have a value without having been asked for.
func assumed(system models.System, c *cobra.Command) []string {
	var list []string
	for _, o := range option.Flags(system) {
		if o.Value != "" && o.Help != "" && !c.Flags().Changed(o.Name) {
			list = append(list, strings.TrimSuffix(o.Name+" "+o.Value, " true"))
		}
	}
	return list
}
