package testfile_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"locksim/internal/base/testfile"
	"locksim/internal/testing/thorough"
)

var flags = []string{"request", "env", "redis-version", "profile"}

func TestValuesAreTakenAsWritten(t *testing.T) {
	tests, err := testfile.Parse(`# Our tests.
x-shared: &shared
  profile: pauses
  redis-version: 7.10
tests:
  pay:
    <<: *shared
    profile: clocks
    program: server.js
    args: --name 'a b'
    env: {PIN: 010, DEBUG: true, EMPTY: ""}
    request:
      - POST /a
      - |
        POST /b
        {"n": 1}
  job:
    dir: worker
    command: [java, -jar, a.jar]
`, flags)
	require.NoError(t, err)
	require.Equal(t, []testfile.Test{
		{Name: "pay", Line: 6, Program: "server.js", Args: []string{"--name", "a b"}, Flags: []testfile.Flag{
			{Name: "redis-version", Line: 4, Values: []string{"7.10"}},
			{Name: "profile", Line: 8, Values: []string{"clocks"}},
			{Name: "env", Line: 11, Values: []string{"PIN=010", "DEBUG=true", "EMPTY="}},
			{Name: "request", Line: 12, Values: []string{"POST /a", "POST /b\n{\"n\": 1}"}},
		}},
		{Name: "job", Line: 17, Dir: "worker", Args: []string{"java", "-jar", "a.jar"}},
	}, tests)
}

func TestMistakesAreNamedWithTheirLine(t *testing.T) {
	const a = "tests:\n  a:\n    program: a.js\n"
	for text, want := range map[string]string{
		a + "    requests: x":                    `line 4: unknown key "requests": the nearest is request`,
		a + "    profile:":                       "line 4: profile has no value",
		a + "    profile: a\n    profile: b":     `line 5: mapping key "profile" already defined`,
		a + "    request:\n      - POST /a b: c": "line 5: request: want a plain value here, in quotes",
		a + "    request: {a: b}":                "line 4: request: want a plain value",
		a + "    env: *none":                     "line 4: there is no anchor for *none",
		a + "    command: a":                     "line 2: the test a: want either program",
		a + "    args: a | b":                    "line 4: args: want the words of one command",
		a + "  b:":                               "line 4: the test b: want either program",
		a + "  b c: {}":                          `line 4: "b c" is no name for a test`,
		a + "---\n" + a:                          "line 5: a second document",
		"pay:\n  program: a.js":                  `line 1: unknown key "pay": want tests`,
		"tests:\n  - program: a.js":              "line 2: want a name for each test",
		"tests:\n  a: &a\n    <<: *a":            "line 3: this merges more than",
	} {
		_, err := testfile.Parse(text, flags)
		require.ErrorContains(t, err, want, text)
	}
}

func TestAnyCommandThatIsAddedIsReadBack(t *testing.T) {
	word := rapid.OneOf(rapid.String(), rapid.StringMatching(`[-a1 .:#'"*&{\[,~\\=?@%|>!<]{0,5}`),
		rapid.SampledFrom([]string{"null", "1e3", "no"}))
	thorough.Check(t, func(t *rapid.T) {
		words := rapid.SliceOfN(word, 1, 3)
		test := testfile.Test{Name: "new", Args: words.Draw(t, "command"), Flags: []testfile.Flag{{Name: "env", Values: words.Draw(t, "env")}}}
		content, err := testfile.Add("", test, flags)
		require.NoError(t, err)
		read, err := testfile.Parse(content, flags)
		require.NoError(t, err)
		require.Equal(t, test.Args, read[0].Args)
		require.Equal(t, test.Flags[0].Values, read[0].Flags[0].Values)
	})
}

func TestAddingKeepsWhatIsThere(t *testing.T) {
	test := testfile.Test{Name: "b", Program: "b.js"}
	for before, added := range map[string]string{
		"# None yet.\n": "tests:\n  b:\n    program: b.js\n",
		"tests:\n":      "  b:\n    program: b.js\n",
		"\ufefftests:\r\n\r\n    # First.\r\n    a: {program: a.js}": "\r\n    b:\r\n        program: b.js\r\n",
	} {
		after, err := testfile.Add(before, test, flags)
		require.NoError(t, err)
		require.Equal(t, before+added, after)
	}
	for before, want := range map[string]string{
		"tests:\n  b: {program: a.js}\n":               "line 2: there is a test b already",
		"tests: {a: {program: a.js}}\n":                "add this under tests:\n  b:\n    program: b.js",
		"tests:\n  a: {program: a.js}\nx-a:\n  c: d\n": "add this under tests",
	} {
		_, err := testfile.Add(before, test, flags)
		require.ErrorContains(t, err, want)
	}
}

func TestTheSearchEndsAtTheRootOfTheRepository(t *testing.T) {
	outer := t.TempDir()
	inner := filepath.Join(outer, "repository", "service")
	require.NoError(t, os.MkdirAll(inner, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(outer, testfile.Name), nil, 0o600))
	t.Chdir(inner)
	path, err := testfile.Find()
	require.NoError(t, err)
	require.Equal(t, strings.Repeat("../", 2)+testfile.Name, filepath.ToSlash(path))

	require.NoError(t, os.Mkdir("../.git", 0o700))
	path, err = testfile.Find()
	require.NoError(t, err)
	require.Empty(t, path)
}
