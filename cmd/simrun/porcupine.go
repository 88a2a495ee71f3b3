package main

import (
	"io"
	"slices"

	"locksim/check"
	"locksim/internal/linearizability"
	"locksim/internal/outfile"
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
	h := page.Runs[max(broken, 0)].History
	err := outfile.WriteFunc(path, func(w io.Writer) error { return check.Visualize(w, h, linearizability.Budget(check.Read(h))) })
	if err != nil {
		return usage("--porcupine: %v", err)
	}
	return nil
}
