package main

import (
	"bytes"
	"context"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"locksim/internal/base/outfile"
	"locksim/models"
	"locksim/models/catalog"
	"locksim/report"
	"locksim/scenarios"
	"locksim/search"
	"locksim/web"
)

// page is the command that writes a site.
func (a *app) page() *cobra.Command {
	return &cobra.Command{
		Use:     "page DIR [LOCK|NAME]...",
		Short:   "Write a static site with the lock comparison and interactive scenarios",
		Long:    "Write a static site with the lock comparison and interactive scenarios. The full site takes minutes; name locks or scenarios to build only those.",
		Example: "  simrun page site\n  simrun page site redis etcd gc-pause redlock-restart",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage("page: want a folder for the site, such as simrun page site")
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			systems, runs := catalog.Systems(), scenarios.All()
			if len(args) > 1 {
				var err error
				if systems, runs, err = a.chosen(args[1:]); err != nil {
					return err
				}
			}
			s := &site{app: a, ctx: c.Context(), dir: args[0]}
			defer s.desk.lab.close()
			return s.write(systems, runs)
		},
	}
}

// chosen are the lock systems and the scenarios with these names.
func (a *app) chosen(names []string) (systems []catalog.Entry[models.System], runs []*scenarios.Scenario, err error) {
	for _, name := range names {
		all := catalog.Systems()
		if i := slices.IndexFunc(all, func(e catalog.Entry[models.System]) bool { return e.Name == name }); i >= 0 {
			systems = append(systems, all[i])
			continue
		}
		s, err := a.find(name)
		if err != nil {
			return nil, nil, err
		}
		if s.Point == "" {
			return nil, nil, usage("page: %s is a file: want a built-in scenario or a lock; simrun run FILE --html PAGE draws a file", name)
		}
		runs = append(runs, s)
	}
	return systems, runs, nil
}

// site is a folder of pages while it is written.
type site struct {
	*app
	ctx  context.Context
	dir  string
	desk desk
}

func (s *site) write(systems []catalog.Entry[models.System], all []*scenarios.Scenario) error {
	if err := s.guard(systems, all); err != nil {
		return err
	}
	bar := newBar(s.err, len(systems)+len(all))
	defer bar.clear()
	var asked []report.Asked
	for i, e := range systems {
		one, err := s.lock(e)
		if err != nil {
			return err
		}
		asked = append(asked, *one)
		bar.show(i + 1)
	}
	for i, scenario := range all {
		if s.ctx.Err() != nil {
			return interrupted(s.ctx.Err())
		}
		if err := s.run(scenario.Name); err != nil {
			return err
		}
		bar.show(len(systems) + i + 1)
	}
	return s.file(indexPage, report.LocksPage(asked, all).Write)
}

const indexPage = "index.html"

func lockPage(name string) string { return filepath.Join("break", name+".html") }
func runPage(name string) string  { return filepath.Join("run", name+".html") }

// guard refuses to replace a file of another kind, before any page is written.
func (s *site) guard(systems []catalog.Entry[models.System], all []*scenarios.Scenario) error {
	pages := []string{indexPage}
	for _, e := range systems {
		pages = append(pages, lockPage(e.Name))
	}
	for _, scenario := range all {
		pages = append(pages, runPage(scenario.Name))
	}
	for _, page := range pages {
		if err := outfile.HTML.Guard(filepath.Join(s.dir, page)); err != nil {
			return usage("page %s: %v", s.dir, err)
		}
	}
	return nil
}

// lock writes the page about what breaks one lock, with a picture for each row.
func (s *site) lock(e catalog.Entry[models.System]) (*report.Asked, error) {
	t, err := search.Ask(s.ctx, search.Renewing(e.Usual()), nil)
	if err != nil {
		return nil, interrupted(err)
	}
	if err := confirm(t); err != nil {
		return nil, err
	}
	p, err := stories(t, e.About, "", "simrun break "+e.Name)
	if err != nil {
		return nil, err
	}
	p.Home = "../index.html"
	return &report.Asked{Name: e.Name, About: e.About, Table: t}, s.file(lockPage(e.Name), p.Write)
}

// run writes the page of a scenario.
func (s *site) run(name string) error {
	live := s.desk.run(url.Values{"scenario": {name}})
	drawn, err := web.Draw(live, func(setting, value string) *web.Live {
		return s.desk.run(url.Values{"scenario": {name}, setting: {value}})
	})
	if err != nil {
		return failed("%v", err)
	}
	return s.file(runPage(name), drawn.Write)
}

// file writes one file of the site.
func (s *site) file(name string, write func(io.Writer) error) error {
	var text bytes.Buffer
	if err := write(&text); err != nil {
		return failed("%v", err)
	}
	path := filepath.Join(s.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return usage("page %s: %v", s.dir, err)
	}
	if err := outfile.Write(path, text.Bytes()); err != nil {
		return usage("page %s: %v", s.dir, err)
	}
	return nil
}
