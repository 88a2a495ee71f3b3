package main

import (
	"cmp"
	codec "encoding/json" // json is a format here
	"fmt"

	"locksim/internal/base/outfile"
	"locksim/internal/experiment"
	"locksim/internal/experiment/shardfile"
)

// prepareShard runs before a search. If that is a shard, it guards the shard's file and says which
// of the requested pictures it does not write.
func (a *app) prepareShard(shard experiment.Shard, folder string, requested *pictures) error {
	if shard.IsWhole() {
		return nil
	}
	path := shardfile.Path(folder, shard)
	if err := cmp.Or(outfile.Shard.Guard(path), outfile.CheckCreating(path)); err != nil {
		return usage("--out: %v", err)
	}
	for _, file := range []string{requested.html, requested.svg, requested.porcupine} {
		if file != "" {
			a.warn("%s is not written: a shard has no result of its own, so give the flag to simrun merge", file)
		}
	}
	return nil
}

// saveShard writes a shard's file to a folder, and says so.
func (a *app) saveShard(folder string, f *shardfile.File, as format) error {
	if err := f.Write(folder); err != nil {
		return usage("--out: %v", err)
	}
	path := shardfile.Path(folder, f.Part)
	if as == json {
		summary := map[string]any{"version": 1, "shard": f.Part.String(), "runs": f.Runs, "violations": f.Violations(), "out": path}
		return wrote(codec.NewEncoder(a.out).Encode(summary))
	}
	_, err := fmt.Fprintf(a.out, "Shard %s is done. Runs: %d, violations: %d.\nSaved to %s.\n", f.Part, f.Runs, f.Violations(), path)
	return wrote(err)
}
