package main

import (
	"context"
	"strings"

	"locksim/internal/simulator/steps"
	"locksim/report"
	"locksim/search"
	"locksim/tell"
	"locksim/trial"
	"locksim/web"
)

// show presents the result of a search of spec. missingShards says which shards a merge lacks.
func (h *hunt) show(ctx context.Context, path string, spec trial.Spec, found *search.Report, missingShards string) error {
	var examples []*report.Counterexample
	for _, f := range found.Finds {
		example, err := report.Replay(f.Break.String(), f.Small().Spec)
		if err != nil {
			return failed("%v", err)
		}
		examples = append(examples, example)
	}
	caveats, err := scheduleCaveats(spec)
	if err != nil {
		return err
	}
	if err := h.print(path, found, caveats, examples); err != nil {
		return wrote(err)
	}
	if missingShards != "" {
		caveats = append(caveats, "Not tested: "+missingShards+".")
	}
	if ctx.Err() != nil {
		caveats = append(caveats, "The search was interrupted.")
	}
	if err := h.draw(path, found, caveats, examples); err != nil {
		return err
	}
	return interrupted(ctx.Err())
}

// scheduleCaveats reports the faults of the file's own schedule that its run never injects.
func scheduleCaveats(spec trial.Spec) ([]string, error) {
	if len(spec.Schedule) == 0 {
		return nil, nil
	}
	result, err := trial.Run(spec)
	if err != nil {
		return nil, failed("%v", err)
	}
	if len(result.Missed) == 0 {
		return nil, nil
	}
	return []string{"A fault in the file was never injected: " + steps.Explain(result.Missed, result.History) + "."}, nil
}

// print writes the summary of a search, followed by its counterexamples.
func (h *hunt) print(path string, found *search.Report, caveats []string, examples []*report.Counterexample) error {
	if h.format == json {
		for _, caveat := range caveats {
			h.warn("%s", caveat)
		}
		return report.FoundJSON(h.app.out, path, h.Profile, found, examples)
	}
	if err := report.Found(h.app.out, found, h.Profile, h.layout()); err != nil {
		return err
	}
	page := tell.NewPage(h.app.out, h.layout())
	for _, caveat := range caveats {
		for _, line := range tell.Wrap(caveat, page.Width) {
			page.Line(page.In(tell.Yellow, line))
		}
	}
	if page.Err != nil {
		return page.Err
	}
	for _, e := range examples {
		if err := report.Story(h.app.out, "\n"+e.Title+"\n"+e.Scenario, &e.Result, "", h.layout()); err != nil {
			return err
		}
	}
	return nil
}

// draw writes the requested files, with the summary and the caveats that the terminal shows.
func (h *hunt) draw(path string, found *search.Report, caveats []string, examples []*report.Counterexample) error {
	if !h.wanted() {
		return nil
	}
	var summary strings.Builder
	if err := report.Found(&summary, found, h.Profile, report.Options{}); err != nil {
		return wrote(err)
	}
	if !found.Exhaustive() {
		caveats = append([]string{"The search is incomplete."}, caveats...)
	}
	if gaps := found.Coverage.Gaps(); gaps != "" {
		caveats = append(caveats, "Not tested: "+gaps+".")
	}
	page := web.Page{Title: "What breaks " + path, Lead: summary.String(), Caveat: strings.Join(caveats, " ")}
	for _, e := range examples {
		page.Runs = append(page.Runs, report.Shown(e.Title, &e.Result, ""))
	}
	return h.save(&page)
}
