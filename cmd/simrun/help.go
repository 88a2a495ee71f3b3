package main

import (
	"cmp"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"locksim/tell"
)

// How wide a help text is, and its first column.
const (
	screen = 80
	column = 26
)

// help writes what c does, how it is called, and its flags: first those of the scenario's
// parameters, if it has one.
func help(w io.Writer, c *cobra.Command) {
	p := tell.NewPage(w, tell.Options{Width: screen})
	for _, line := range tell.Wrap(cmp.Or(c.Long, c.Short), screen) {
		p.Line(line)
	}
	p.Line()
	p.Line(cmp.Or(c.Example, "  "+c.UseLine()))
	var own, rest []*pflag.Flag
	c.Flags().SortFlags = false
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if s, ok := f.Value.(*assignment); ok && s.of != nil {
			own = append(own, f)
		} else if !f.Hidden && f.Name != "help" {
			rest = append(rest, f)
		}
	})
	for _, flags := range [][]*pflag.Flag{own, rest} {
		if len(flags) > 0 {
			p.Line()
		}
		for _, f := range flags {
			describe(p, f)
		}
	}
}

// describe writes what a flag takes and does, below its name where that is long.
func describe(p *tell.Page, f *pflag.Flag) {
	value, about := pflag.UnquoteUsage(f)
	name := "  --" + f.Name
	if f.NoOptDefVal == "" {
		name += " " + value
	}
	_, parameter := f.Value.(*assignment)
	if f.DefValue != "" && (parameter || !slices.Contains([]string{"0", "0s", "false", "[]"}, f.DefValue)) {
		about += " (default " + f.DefValue + ")"
	}
	if tell.Cells(name) > column-2 {
		p.Line(name)
		name = ""
	}
	for _, line := range tell.Wrap(about, screen-column) {
		p.Line(tell.Pad(name, column), line)
		name = ""
	}
}
