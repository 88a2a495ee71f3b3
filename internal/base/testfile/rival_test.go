package testfile_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/testfile"
)

const beforeRival = "x-job: &job {dir: jobs, program: a.py}\ntests:\n  a:\n    program: a.js\n    rival:"

func TestRivalMappingSurvivesAsTheValueOfAFlag(t *testing.T) {
	for text, want := range map[string]testfile.Rival{
		" *job":                 {Dir: "jobs", Program: "a.py"},
		"\n      program: a.py": {Program: "a.py"},
		"\n      - <<: *job\n        args: -n 'a b'": {Dir: "jobs", Program: "a.py", Args: []string{"-n", "a b"}},
		` [{command: [php, 'App\Job'], env: {PIN: 010, URL: "a?b=<ü>&c", EMPTY: ""}}]`: {
			Command: []string{"php", `App\Job`}, Env: []string{"PIN=010", "URL=a?b=<ü>&c", "EMPTY="}},
		"\n      program: b.js\n      request: |\n        POST /b\n        {\"n\": 1}": {
			Program: "b.js", Requests: []string{"POST /b\n{\"n\": 1}"}},
	} {
		tests, err := testfile.Parse(beforeRival+text, []string{"rival"})
		require.NoError(t, err, text)
		values := tests[0].Flags[0].Values
		require.Len(t, values, 1, text)
		rival, err := testfile.ParseRival(values[0])
		require.NoError(t, err, text)
		require.Equal(t, want, rival, text)
	}
}

func TestMistakesInARivalAreNamedWithTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"dir: jobs":                         "line 6: a rival: want either program",
		"{program: a.py, command: b}":       "line 6: a rival: want either program",
		"program: a.py\n        setup: b":   `line 7: unknown key "setup" of a rival`,
		"program: [a.py, b.py]":             "line 6: program: want a plain value",
		"{program: a.py, env: [BATCH]}":     "line 6: env BATCH: want NAME=VALUE",
		"command: cd jobs && python job.py": "line 6: command: want the words of one command",
	} {
		_, err := testfile.Parse(beforeRival+"\n      - "+text, []string{"rival"})
		require.ErrorContains(t, err, want, text)
	}
}

func TestTitleOfARivalHasItsFolder(t *testing.T) {
	require.Equal(t, filepath.Join("jobs", "a.py")+" -v", testfile.Rival{Dir: "jobs", Program: "a.py", Args: []string{"-v"}}.Title())
	require.Equal(t, "php a.php in jobs", testfile.Rival{Dir: "jobs", Command: []string{"php", "a.php"}}.Title())
}
