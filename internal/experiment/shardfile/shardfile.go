// Package shardfile is the file that a shard of "simrun break FILE" or of "simrun test" leaves behind,
// and the merging of such files. The names of all fields are a released format.
package shardfile

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"locksim/internal/base/outfile"
	"locksim/internal/experiment"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/testreport"
	"locksim/search"
)

// version is that of the format. The files of 66f020a have none, and number their faults differently.
const version = 1

// File is the result of one shard.
type File struct {
	Search
	Runs     int
	Complete int
	Dangers  int
	Finds    []Find
	Coverage search.Coverage
	Version  int
	// Test is set for a shard of "simrun test".
	Test *Test `json:",omitempty"`
}

// Search says what was searched, and which shard of it this is.
type Search struct {
	// File is the path of the scenario or the program.
	File string
	// Text is the scenario. For a program, [FromTest] fills in what identifies the test.
	Text     string
	Profile  string
	Together int
	Part     experiment.Shard
}

// Find is a search.Find without what the scenario says.
type Find struct {
	search.Break
	Place    []int
	Seed     uint64
	Schedule string
}

// Test is what a shard of "simrun test" adds.
type Test struct {
	// Arguments repeat the test, and Allow holds its --allow flags.
	Arguments, Allow []string
	// Require is the value of its --require flag.
	Require string `json:",omitempty"`
	Report  *findings.Report
	// Secrets holds the credentials that the merged result must not show. The report has them, to replay its runs.
	Secrets []string `json:",omitempty"`
}

// Slices returns the slices of a search.Deal that belong to a shard.
func Slices(shard experiment.Shard) []int {
	var owned []int
	for slice := 1; slice <= search.Slices; slice++ {
		if shard.Owns(slice) {
			owned = append(owned, slice)
		}
	}
	return owned
}

// FromSearch returns the file for a shard of a scenario's search.
func FromSearch(s Search, found *search.Report) *File {
	f := &File{Search: s, Runs: found.Runs, Complete: found.Complete, Dangers: found.Dangers, Coverage: found.Coverage, Version: version}
	for _, find := range found.Finds {
		f.Finds = append(f.Finds, Find{Break: find.Break, Place: find.Place, Seed: find.Spec.Seed, Schedule: find.Spec.Schedule.String()})
	}
	return f
}

// FromTest returns the file for a shard of a program's test.
func FromTest(s Search, test Test) *File {
	// Other shards may have their sources in another folder.
	report := testreport.WithRelativePaths(test.Report)
	test.Report = report
	// The observed requests stand for the program, whose build depends on its folder.
	s.Text = fmt.Sprintf("%q %s", slices.Sorted(slices.Values(test.Arguments)), report.Fingerprint)
	return &File{Search: s, Runs: report.Runs, Version: version, Test: &test}
}

// Violations returns the number of findings.
func (f *File) Violations() int {
	if f.Test != nil {
		return len(f.Test.Report.Findings)
	}
	return len(f.Finds)
}

// Path returns the name of a shard's file in a folder.
func Path(folder string, shard experiment.Shard) string {
	return filepath.Join(folder, fmt.Sprintf("part-%d-of-%d.json", shard.No, shard.Of))
}

// Write writes the file to its [Path] in a folder, which it creates if needed.
func (f *File) Write(folder string) error {
	data, err := json.MarshalIndent(f, "", "\t")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return err
	}
	return outfile.Write(Path(folder, f.Part), data)
}
