//go:build interpreters && linux

package scripttest

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/process"
)

func TestCopiesHashStringsAlikeOnlyWithAFixedSeed(t *testing.T) {
	script := writeScript(t, "main.py", "print(hash('job'))")
	for _, native := range []bool{false, true} {
		for variable, alike := range map[string]bool{"OTHER=1": false, "PYTHONHASHSEED=1": true} {
			options := process.Options{Native: native, Env: []string{variable}}
			copies := simulate(t, newest.loadCommand(t, filepath.Dir(script), options, "python", script), 2).Processes
			require.Equal(t, alike, copies[0].Output[0] == copies[1].Output[0], "native=%t %s", native, variable)
		}
	}
}
