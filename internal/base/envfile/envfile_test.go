package envfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParse(t *testing.T) {
	env, err := Parse("# a comment\nHOST=db\nexport URL=\"pg://${HOST}\"\nKEY='$HOST'")
	require.NoError(t, err)
	require.Equal(t, []string{"HOST=db", "KEY=$HOST", "URL=pg://db"}, env)
	_, err = Parse("a-b=1")
	require.ErrorContains(t, err, "want lines such as NAME=VALUE")
}

func TestExpansionIsLimited(t *testing.T) {
	doubled := func(line string) error {
		_, err := Parse("A=" + strings.Repeat("x", 1<<10) + "\n" + strings.Repeat(line+"\n", 15))
		return err
	}
	for _, line := range []string{"A=$A$A", "export A = ${A}${A}", "A: $A$A", "A=B=$A$A", "A=\"\nB=$A\n$\\A\"", "# it's\nB='x' A=$A$A"} {
		require.ErrorContains(t, doubled(line), "A: variables add more than the limit of 16 MiB", line)
	}
	for _, line := range []string{"A=$A:x", "B=$A$A", "A='$A$A'", "# A=$A$A"} {
		require.NoError(t, doubled(line), line)
	}
}
