package envfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
)

func read(text string, given ...string) (pairs []string, notes string, err error) {
	e := New(given)
	all, err := e.Add(text)
	return e.Pairs(), strings.Join(all, "\n"), err
}

// The values are those of "env_file syntax" and "Interpolation" in Compose's manual.
func TestValuesAndNotes(t *testing.T) {
	for _, c := range []struct{ text, want, note string }{
		{"# a comment\n\nexport A=b # c\nB=\"c d\"#e\nC='$A'\nD=", "A=b|B=c d|C=$A|D=", ""},
		{"A=\"two\n# lines\"\nA=x$", "A=x$", ""},
		{"A=${NOPE:-5s}\nB=\"${A}x\"", "A=5s|B=5sx", "A (line 1), B (line 2): $ is read as in Docker Compose"},
		{"A=pa$$word", "A=pa$word", "A (line 1): $ is read as"},
		{"A='x\ny'\nB=ab$Cd9", "A=x\ny|B=ab", "B (line 3): a $NAME that is not set was dropped"},
		{"A='${B}'", "A=${B}", "python-dotenv expands it"},
		{`A="say \"hi\"\t"`, "A=say \"hi\"\t", "backslashes"},
		{`A='Let\'s go\t'`, `A=Let's go\t`, "backslashes"},
		{"A= # c", "A=", "the value is empty"},
		{"A=b#c", "A=b#c", "Node.js begins a comment"},
		{"A=`b`", "A=`b`", "backticks"},
		{"A: b", "A=b", "NAME: VALUE"},
		{"A='b' C=d", "A=b|C=d", "a second assignment"},
		{"A.b=1\nB-c=2\nC = 3\nD=e f", "A.b=1|B-c=2|C=3|D=e f", "A.b (line 1), B-c (line 2), C (line 3), D (line 4): read as in"},
		{"A\nB=1\nC", "B=1", "A (line 1), C (line 3): a name without a value is skipped"},
		{strings.Repeat("A=b c\n", 7), "A=b c", "A (line 5) and 2 more: "},
	} {
		pairs, notes, err := read(c.text)
		require.NoError(t, err, c.text)
		require.Equal(t, c.want, strings.Join(pairs, "|"), c.text)
		require.Contains(t, notes, c.note, c.text)
		require.Equal(t, c.note == "", notes == "", notes)
	}
}

func TestReferencesSeeTheFlagsAndEarlierFiles(t *testing.T) {
	e := New([]string{"TTL=9s"})
	for _, text := range []string{"TTL=1s\nHOST=db", "URL=${HOST}/${TTL:-5s}"} {
		_, err := e.Add(text)
		require.NoError(t, err)
	}
	require.Contains(t, e.Pairs(), "URL=db/9s")
}

func TestErrorsHaveALineAndNoValue(t *testing.T) {
	for text, want := range map[string]string{
		"A='x\ny'\n\nB secret":    "line 4: want NAME=VALUE",
		"=secret":                 "line 1: want NAME=VALUE",
		"#\nA=\"secret":           "line 2: A: the quote is never closed",
		"A='it's secret'":         "line 1: A: text follows the closing quote",
		"\nA=secret${":            "line 2: A: a reference is malformed",
		"B=1\nA=${C:?set it}":     "line 2: A: required variable C is missing a value: set it",
		"A=secret\x00":            "line 1: A: the value has a zero byte",
		"A=" + manyDefaults(5000): "line 1: A: there are too many references",
	} {
		_, _, err := read(text)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret")
	}
}

func manyDefaults(n int) string { return strings.Repeat("${B:-x}", n) }

func TestExpansionIsLimited(t *testing.T) {
	thorough.Only(t)
	doubled := func(line string) error {
		_, _, err := read("A=" + strings.Repeat("x", 1<<10) + "\n" + strings.Repeat(line+"\n", 15))
		return err
	}
	for _, line := range []string{"A=$A$A", "export A = ${A}${A}", "A: $A$A", "A=B=$A$A", "A=${B:-$A$A}", "# it's\nB='x' A=$A$A"} {
		require.ErrorContains(t, doubled(line), "A: variables add more than the limit of 16 MiB", line)
	}
	for _, line := range []string{"A=$A:x", "B=$A$A", "A='$A$A'", "# A=$A$A"} {
		require.NoError(t, doubled(line), line)
	}
}
