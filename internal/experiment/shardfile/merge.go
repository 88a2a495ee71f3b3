package shardfile

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"locksim/faults"
	"locksim/internal/experiment"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
	"locksim/search"
	"locksim/trial"
)

// Set is one or more different shards of one search.
type Set []*File

// Read reads the shards in some folders. A shard that is in several counts once.
func Read(folders []string) (Set, error) {
	var set Set
	for _, folder := range folders {
		names, err := fs.Glob(os.DirFS(folder), "part-*.json")
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			path := filepath.Join(folder, name)
			f, err := read(path)
			if err == nil && len(set) > 0 {
				err = set[0].checkSameSearch(path, f)
			}
			if err != nil {
				return nil, err
			}
			if !set.has(f.Part.No) {
				set = append(set, f)
			}
		}
	}
	if len(set) == 0 {
		return nil, fmt.Errorf("no shard found in %s: want a folder that simrun break FILE --shard 1/16 --out FOLDER has written",
			strings.Join(folders, ", "))
	}
	return set, nil
}

func read(path string) (*File, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	f := new(File)
	switch err := json.Unmarshal(data, f); {
	case f.Version > version: // Its fields may have other types.
		return nil, fmt.Errorf("%s has format version %d: this simrun reads version %d, so it needs an upgrade", path, f.Version, version)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", path, err)
	case !f.Part.IsValid():
		return nil, fmt.Errorf("%s calls itself shard %d of %d: want a file that --shard wrote, of at most %d shards",
			path, f.Part.No, f.Part.Of, experiment.MaxShards)
	case f.Test != nil && f.Test.Report == nil:
		return nil, fmt.Errorf("shard %s has no report: run it again", f.Part)
	}
	return f, nil
}

func (f *File) checkSameSearch(path string, other *File) error {
	sameInput := other.Text == f.Text && (other.Test == nil) == (f.Test == nil)
	switch {
	case other.Version != f.Version:
		return fmt.Errorf("%s and shard %s come from different releases of simrun, which split a search differently: "+
			"want all shards from one release", path, f.Part)
	case !sameInput || other.Profile != f.Profile || other.Together != f.Together || other.Part.Of != f.Part.Of:
		return fmt.Errorf("%s belongs to a different search than shard %s: want the same file, profile, --together and number of shards",
			path, f.Part)
	}
	return nil
}

func (s Set) has(number int) bool {
	return slices.ContainsFunc(s, func(f *File) bool { return f.Part.No == number })
}

// Missing returns a clause such as "shards 2, 3 are missing", or "" if the set is complete.
func (s Set) Missing() string {
	var numbers []string
	for number := 1; number <= s[0].Part.Of; number++ {
		if !s.has(number) {
			numbers = append(numbers, strconv.Itoa(number))
		}
	}
	switch len(numbers) {
	case 0:
		return ""
	case 1:
		return "shard " + numbers[0] + " is missing"
	}
	return "shards " + strings.Join(numbers, ", ") + " are missing"
}

// SearchReport merges the shards of a scenario, whose spec is given. Without all of them it is not complete.
func (s Set) SearchReport(spec trial.Spec) (search.Report, error) {
	var reports []search.Report
	if s.Missing() != "" {
		reports = append(reports, search.Report{})
	}
	for _, f := range s {
		r := search.Report{Runs: f.Runs, Complete: f.Complete, Dangers: f.Dangers, Coverage: f.Coverage}
		for _, find := range f.Finds {
			schedule, err := faults.Parse(find.Schedule)
			if err != nil {
				return search.Report{}, fmt.Errorf("shard %s: %w", f.Part, err)
			}
			spec.Schedule, spec.Seed = schedule, find.Seed
			r.Finds = append(r.Finds, search.Find{Break: find.Break, Spec: spec, Place: find.Place})
		}
		reports = append(reports, r)
	}
	return search.Merge(reports), nil
}

// TestReport merges the shards of a program's test. Without all of them it is inconclusive.
func (s Set) TestReport() *findings.Report {
	whole := &findings.Report{}
	for _, f := range s {
		whole.Merge(f.Test.Report)
	}
	if missing := s.Missing(); missing != "" {
		whole.Gaps = append(whole.Gaps, runner.Gap{What: "some shards", Reason: missing, Blocking: true})
	}
	return whole
}
