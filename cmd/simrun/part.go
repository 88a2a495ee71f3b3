package main

import (
	codec "encoding/json" // json is a format here
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"locksim/faults"
	"locksim/internal/base/outfile"
	"locksim/scenarios"
	"locksim/search"
	"locksim/trial"
)

// part is one of several into which a search is dealt: I of N. The zero part is all of it. It is the
// value of a flag.
type part struct{ No, Of int }

func (p *part) String() string {
	if p.Of == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", p.No, p.Of)
}

// Type is what stands behind the flag in the help.
func (*part) Type() string { return "I/N" }

var shardForm = fmt.Sprintf("a shard such as 3/16, of at most %d shards", search.Slices)

// Set reads 3/16.
func (p *part) Set(text string) error {
	var no, of int
	if _, err := fmt.Sscanf(text, "%d/%d", &no, &of); err != nil || no < 1 || of < no || of > search.Slices || text != fmt.Sprintf("%d/%d", no, of) {
		return errors.New("want " + shardForm)
	}
	*p = part{no, of}
	return nil
}

// slices are those of the search that belong to the part.
func (p *part) slices() []int {
	var list []int
	for i := 1; i <= search.Slices; i++ {
		if p.Of == 0 || i%p.Of == p.No-1 {
			list = append(list, i)
		}
	}
	return list
}

func (p *part) file(folder string) string {
	return filepath.Join(folder, fmt.Sprintf("part-%d-of-%d.json", p.No, p.Of))
}

// prepareShard runs before a search. If that is a shard, it guards the shard's file and says which
// of the requested pictures it does not write.
func (a *app) prepareShard(p part, folder string, requested *pictures) error {
	if p.Of == 0 {
		return nil
	}
	if err := outfile.Shard.Guard(p.file(folder)); err != nil {
		return usage("--out: %v", err)
	}
	for _, file := range []string{requested.html, requested.svg, requested.porcupine} {
		if file != "" {
			a.warn("%s is not written: a shard has no result of its own, so give the flag to simrun merge", file)
		}
	}
	return nil
}

// done is the file that a part leaves behind.
type done struct {
	File, Text string // the scenario file
	Profile    string
	Together   int
	Part       part
	Runs       int
	Complete   int
	Dangers    int
	Finds      []find
	Coverage   search.Coverage
	// Version is the version of the format. A file without one has the first.
	Version int
	// Test is set for a shard of simrun test.
	Test *testShard `json:",omitempty"`
}

const partVersion = 1

type find struct {
	search.Break
	Place    []int
	Seed     uint64
	Schedule string
}

// write leaves what a part has found in the folder.
func (h *hunt) write(path, text string, found *search.Report) error {
	d := done{path, text, h.Profile, h.Together, h.part, found.Runs, found.Complete, found.Dangers, nil, found.Coverage, partVersion, nil}
	for _, f := range found.Finds {
		d.Finds = append(d.Finds, find{f.Break, f.Place, f.Spec.Seed, f.Spec.Schedule.String()})
	}
	return h.saveShard(h.out, &d, len(found.Finds), h.format)
}

// saveShard writes a shard's file to a folder.
func (a *app) saveShard(folder string, d *done, findings int, as format) error {
	data, err := codec.MarshalIndent(d, "", "\t")
	if err != nil {
		return failed("%v", err)
	}
	file := d.Part.file(folder)
	if err := errors.Join(os.MkdirAll(folder, 0o777), outfile.Write(file, data)); err != nil {
		return usage("--out: %v", err)
	}
	if as == json {
		summary := map[string]any{"version": 1, "shard": d.Part.String(), "runs": d.Runs, "violations": findings, "out": file}
		return wrote(codec.NewEncoder(a.out).Encode(summary))
	}
	_, err = fmt.Fprintf(a.out, "Shard %s is done. Runs: %d, violations: %d.\nSaved to %s.\n", &d.Part, d.Runs, findings, file)
	return wrote(err)
}

// merge is the command that puts parts together.
func (a *app) merge() *cobra.Command {
	h := hunt{app: a}
	var output testOutput
	c := &cobra.Command{
		Use:     "merge FOLDER...",
		Short:   "Combine the results of a sharded search",
		Example: "  simrun break mine.txt --together 2 --shard 3/16 --out parts\n  simrun merge parts",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, folders []string) error {
			parts, err := read(folders)
			if err != nil {
				return usage("%v", err)
			}
			first := parts[0]
			if first.Test != nil {
				return a.mergeTest(c.Context(), parts, output)
			} else if output.junit != "" || len(output.allow) > 0 {
				return usage("--junit and --allow: want the shards of simrun test")
			}
			h.Profile, h.format, h.pictures = first.Profile, output.format, output.pictures
			own, err := scenarios.Read(first.File, first.Text, a.program)
			if err != nil {
				return usage("%v", err)
			}
			spec, err := own[0].Spec(0)
			if err != nil {
				return usage("%v", err)
			}
			var reports []search.Report
			missing := missing(parts)
			if missing != "" {
				reports = append(reports, search.Report{}) // so that what they come to is not complete
			}
			for _, d := range parts {
				r, err := d.report(spec)
				if err != nil {
					return usage("%v", err)
				}
				reports = append(reports, r)
			}
			whole := search.Merge(reports)
			if err := h.show(c.Context(), first.File, spec, &whole, missing); err != nil || missing == "" {
				return err
			}
			return &exit{exitUndecided, fmt.Sprintf("%s missing: repeat the search command for each, with --shard I/%d --out %s", missing, first.Part.Of, folders[0])}
		},
	}
	output.flags(c.Flags())
	return c
}

// read reads the parts in some folders. They are of one search.
func read(folders []string) ([]*done, error) {
	var parts []*done
	for _, folder := range folders {
		files, err := fs.Glob(os.DirFS(folder), "part-*.json")
		if err != nil {
			return nil, err
		}
		for _, name := range files {
			name = filepath.Join(folder, name)
			data, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			d := new(done)
			if err := codec.Unmarshal(data, d); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			if d.Version > partVersion {
				return nil, fmt.Errorf("%s has format version %d: this simrun reads version %d, so it needs an upgrade", name, d.Version, partVersion)
			}
			// Shards without a version are those of 66f020a, whose search numbers its faults differently.
			if len(parts) > 0 && d.Version != parts[0].Version {
				return nil, fmt.Errorf("%s and shard %s come from different releases of simrun, which split a search differently: want all shards from one release", name, &parts[0].Part)
			}
			if len(parts) > 0 && d.search() != parts[0].search() {
				return nil, fmt.Errorf("%s belongs to a different search than shard %s: want the same file, profile, --together and number of shards", name, &parts[0].Part)
			}
			parts = append(parts, d)
		}
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("no shard found in %s: want a folder that simrun break FILE --shard 1/16 --out FOLDER has written", strings.Join(folders, ", "))
	}
	return parts, nil
}

// search is what the parts of one have in common.
func (d *done) search() string { return fmt.Sprint(d.Text, d.Profile, d.Together, d.Part.Of) }

// missing names the parts that are not there; "" for none.
func missing(parts []*done) string {
	there := map[int]bool{}
	for _, d := range parts {
		there[d.Part.No] = true
	}
	var list []string
	for i := 1; i <= parts[0].Part.Of; i++ {
		if !there[i] {
			list = append(list, fmt.Sprint(i))
		}
	}
	switch len(list) {
	case 0:
		return ""
	case 1:
		return "shard " + list[0] + " is"
	}
	return "shards " + strings.Join(list, ", ") + " are"
}

// report is what the part has found in a spec.
func (d *done) report(spec trial.Spec) (search.Report, error) {
	r := search.Report{Runs: d.Runs, Complete: d.Complete, Dangers: d.Dangers, Coverage: d.Coverage}
	for _, f := range d.Finds {
		schedule, err := faults.Parse(f.Schedule)
		if err != nil {
			return r, fmt.Errorf("part %s: %w", &d.Part, err)
		}
		spec.Schedule, spec.Seed = schedule, f.Seed
		r.Finds = append(r.Finds, search.Find{Break: f.Break, Spec: spec, Place: f.Place})
	}
	return r, nil
}
