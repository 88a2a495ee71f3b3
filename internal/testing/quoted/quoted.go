// Package quoted compares the output that a page of the manual quotes with the real one.
package quoted

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var omission = regexp.MustCompile(`(?m)^ *\.\.\.$`)

// Require checks the lines that follow "$ command" in a code block of a page. They must be in
// output, in order. A line "..." stands for any text.
func Require(t testing.TB, page, command, output string) {
	t.Helper()
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	_, shown, found := strings.Cut(string(text), "\n$ "+command+"\n")
	require.True(t, found, "%s does not show %s", page, command)
	shown, _, _ = strings.Cut(shown, "```")
	rest := output
	for _, part := range omission.Split(shown, -1) {
		_, rest, found = strings.Cut(rest, strings.Trim(part, "\n"))
		require.True(t, found, "%s quotes:\n%s\nbut %s prints:\n%s", page, part, command, output)
	}
}
