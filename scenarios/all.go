package scenarios

import (
	"embed"
	"io/fs"
	"slices"
	"sync"

	"locksim/internal/base/textfile"
	"locksim/trial"
)

// texts are the files, in a folder for each of [Points].
//
//go:embed [0-9]*
var texts embed.FS

// Files are all files, in the order of the argument.
var Files = sync.OnceValue(func() []*File {
	var files []*File
	for _, p := range Points() {
		names, err := fs.Glob(texts, p.ID+"/*.txt")
		if err != nil {
			panic(err) // the pattern is a constant
		}
		for _, name := range names {
			text, err := texts.ReadFile(name)
			if err != nil {
				panic(err) // it was listed
			}
			f, err := ParseFile(name, string(text))
			if err != nil {
				panic(err) // TestFiles reads them all
			}
			files = append(files, f)
		}
	}
	return files
})

// Open reads a user's own file. Load makes the programs that its clients run.
func Open(path string, load func(name string) (trial.Program, error)) ([]*Scenario, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Read(path, text, load)
}

// Read is [Open] for the text of a file.
func Read(path, text string, load func(name string) (trial.Program, error)) ([]*Scenario, error) {
	f, err := ParseFile(path, text)
	if err != nil {
		return nil, err
	}
	f.own, f.load = true, load
	for i := range f.Runs {
		if r := &f.Runs[i]; r.Said["control"] != "" {
			if _, err := f.scenario(i).Control(); err != nil {
				return nil, f.fault(r.at["control"], 1, "%w", err)
			}
		}
	}
	return f.Scenarios(), nil
}

// All makes every scenario, in the order in which they are listed.
func All() []*Scenario {
	var list []*Scenario
	for _, f := range Files() {
		list = append(list, f.Scenarios()...)
	}
	return list
}

// Find makes the scenario called name; nil when there is none.
func Find(name string) *Scenario {
	all := All()
	if i := slices.IndexFunc(all, func(s *Scenario) bool { return s.Name == name }); i >= 0 {
		return all[i]
	}
	return nil
}
