//go:build interpreters && linux

package scripttest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/process"
)

func TestFloodOfOutputLosesNoLineAndNoCallerOfAMarker(t *testing.T) {
	const (
		lines  = 30_000
		python = "for i in range(%d): print(i)\nprint('lock: acquire job')\nprint('last')\n"
		node   = "for (let i = 0; i < %d; i++) console.log(`${i}`);\nconsole.log('lock: acquire job');\nconsole.log('last');\n"
	)
	for _, c := range []struct {
		interpreter, file, source string
		native                    bool
	}{
		{"python", "flood.py", python, false},
		{"python", "flood.py", python, true},
		{"node", "flood.js", node, false},
	} {
		onNewestVersion(t, fmt.Sprint(c.file, " native=", c.native), func(t *testing.T, version installation) {
			script := writeScript(t, c.file, fmt.Sprintf(c.source, lines))
			s := simulate(t, version.loadCommand(t, filepath.Dir(script), process.Options{Native: c.native}, c.interpreter, script), 1)
			printed := strings.Split(strings.TrimSpace(s.output), "\n")
			require.Equal(t, lines+2, len(printed))
			for i, line := range printed[:lines] {
				require.True(t, strings.HasSuffix(line, fmt.Sprint(": ", i)), line)
			}
			require.Contains(t, printed[lines+1], "last")
			require.Len(t, s.Markers, 1)
			require.NotEmpty(t, s.Markers[0].Caller.Stack)
			require.Equal(t, 2, s.Markers[0].Caller.Stack[0].Line)
		})
	}
}
