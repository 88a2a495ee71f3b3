package main

import (
	"slices"
	"strings"

	"locksim/check"
	"locksim/internal/base/escape"
	"locksim/internal/base/outfile"
	"locksim/internal/simulator/linearizability"
	"locksim/web"
)

// savePorcupine writes porcupine's visualization to path, unless path is empty. Of several runs
// it takes the first that is not linearizable, or else the first.
func savePorcupine(path string, page *web.Page) error {
	if path == "" {
		return nil
	}
	if len(page.Runs) == 0 {
		return usage("--porcupine %s: not written, because there is no run to visualize", path)
	}
	broken := slices.IndexFunc(page.Runs, func(r web.Run) bool { return r.Verdicts.Promise.Status == check.Broken })
	shown := max(broken, 0)
	h := page.Runs[shown].History
	var view strings.Builder
	err := check.Visualize(&view, h, linearizability.Budget(check.Read(h)))
	if err == nil {
		err = outfile.Write(path, []byte(withBanner(view.String(), standalone(page, shown).Caveat)))
	}
	if err != nil {
		return usage("--porcupine: %v", err)
	}
	return nil
}

// withBanner pins a text to the bottom of porcupine's page, whose legend occupies the top.
func withBanner(view, text string) string {
	if text == "" {
		return view
	}
	const style = "position:fixed;z-index:9;inset:auto 0 0;margin:0;padding:8px;background:#fff;color:#bf2a45;font-weight:600"
	return strings.Replace(view, "<body>", `<body><p role="note" style="`+style+`">`+escape.XML(text)+"</p>", 1)
}
