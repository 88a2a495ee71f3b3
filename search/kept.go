package search

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"locksim/check"
	"locksim/internal/base/outfile"
	"locksim/internal/base/textfile"
	"locksim/trial"
)

// story is a find that is kept.
type story struct {
	Find
	file string
}

// keep is where the stories of one test are kept.
type keep struct{ dir, profile string }

// marker stands between what broke and the spec, as in a scenario.
const marker = "\n-- spec --\n"

// versionComment ends a saved counterexample. One without it has the first format.
const versionComment = "# locksim counterexample, format version 1\n"

// write keeps a story and returns its file. Its system is not in there: that is the test's.
func (k keep) write(s *story) (string, error) {
	spec := s.Spec
	spec.System = nil
	text, err := spec.Text()
	if err != nil {
		return "", err
	}
	text = s.Break.String() + marker + text
	file := filepath.Join(k.dir, fmt.Sprintf("%s-%.4x.txt", k.profile, sha256.Sum256([]byte(text))))
	if err := os.MkdirAll(k.dir, 0o777); err != nil {
		return "", err
	}
	return file, outfile.Write(file, []byte(text+versionComment))
}

// broke is the first line of a story: a [Break] as it prints.
var broke = regexp.MustCompile(`^(promise|belief|damage|progress): (.+?)(?:, by the ([a-z]+))?$`)

// read is all that has been kept, in the order of the files' names. The error says where a
// file makes no sense.
func (k keep) read() ([]story, error) {
	names, err := fs.Glob(os.DirFS(k.dir), "*")
	if err != nil {
		return nil, err
	}
	var list []story
	for _, name := range names {
		file := filepath.Join(k.dir, name)
		profile, _, _ := strings.Cut(name, "-")
		if _, err := Named(profile); err != nil {
			return nil, fmt.Errorf("%s: want the name of a profile in front, such as %s-%s", file, k.profile, name)
		}
		if profile != k.profile {
			continue
		}
		text, err := textfile.ReadFile(file)
		if err != nil {
			return nil, err
		}
		head, body, _ := strings.Cut(text, marker)
		m := broke.FindStringSubmatch(head)
		if m == nil {
			return nil, fmt.Errorf("%s:1:1: there is %q: want what broke, such as %q, and below it -- spec --", file, head, Break{"promise", "double-grant", check.Service})
		}
		spec, err := trial.Parse(body)
		var wrong *trial.TextError
		if errors.As(err, &wrong) {
			return nil, fmt.Errorf("%s:%d:%d: %w", file, wrong.Line+strings.Count(marker, "\n"), wrong.Column, wrong.Err)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		list = append(list, story{Find{Break: Break{m[1], m[2], check.Blame(m[3])}, Spec: spec}, file})
	}
	return list, nil
}
