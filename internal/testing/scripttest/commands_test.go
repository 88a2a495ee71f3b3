//go:build interpreters && linux

package scripttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
)

// unpack writes the files of an archive to a new folder, and returns the lines of its comment that begin with "$ ".
func unpack(t *testing.T, name string) (folder string, commands []string) {
	archive, err := txtar.ParseFile(testdata + name)
	require.NoError(t, err)
	folder = t.TempDir()
	for _, file := range archive.Files {
		path := filepath.Join(folder, file.Name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, file.Data, 0o700))
	}
	for line := range strings.Lines(string(archive.Comment)) {
		if command, found := strings.CutPrefix(line, "$ "); found {
			commands = append(commands, strings.TrimSpace(command))
		}
	}
	require.NotEmpty(t, commands)
	return folder, commands
}

var outputPrefix = regexp.MustCompile(`(?m)^ *\S+ +c1: `)

func TestCommandsPrintWhatTheyDoForReal(t *testing.T) {
	folder, commands := unpack(t, "commands.txtar")
	for _, line := range commands {
		onNewestVersion(t, line, func(t *testing.T, version installation) {
			t.Setenv("PATH", string(version)+"/bin")
			words := strings.Fields(line)
			command := exec.Command(words[0], words[1:]...)
			command.Dir, command.Env = folder, []string{"PATH=" + os.Getenv("PATH"), "PYTHONDONTWRITEBYTECODE=1"}
			want := outputOf(t, command, 0)
			program := version.loadCommand(t, folder, process.Options{}, words...)
			for range 3 { // The third process reuses an interpreter.
				require.Equal(t, want, outputPrefix.ReplaceAllString(simulate(t, program, 1).output, ""))
			}
		})
	}
}

func TestCommandWithoutAProgramIsBadUsage(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"python -u": "names no Python program", "python -m": "python -m: want a value", "python -i job.py": "python -i is not supported",
		"node -r dotenv": "names no Node.js program", "node -e 1": "node -e is not supported",
	} {
		require.Contains(t, outputOf(t, newest.simrun(t, append([]string{"test", "--"}, strings.Fields(line)...)...), badUsage), want)
	}
}

func TestWhatTheBootstrapRefusesRunsNatively(t *testing.T) {
	forEachScript(t, "native.txtar", onNewestVersion, func(t *testing.T, version installation, path string, source []byte) {
		modules, err := filepath.Abs(stack + "/node_modules")
		require.NoError(t, err)
		options := process.Options{Env: []string{"MODULES=" + modules}}
		fast := version.loadCommand(t, filepath.Dir(path), options, path)
		for range 2 { // It takes two processes to show a difference.
			_, err = trySimulation(t, fast, 1)
		}
		require.Error(t, err)
		require.Contains(t, fast.RefusedCode(), directives(source, "uses")[0])

		options.Native = true
		native := version.loadCommand(t, filepath.Dir(path), options, path)
		output := outputPrefix.ReplaceAllString(simulate(t, native, 1).output, "")
		require.Equal(t, directives(source, "want"), strings.Split(strings.TrimSpace(output), "\n"))
		files, err := os.ReadDir(filepath.Dir(path))
		require.NoError(t, err)
		require.Len(t, files, 1, "the program has created a file")
	})
}

func TestNativeCrashInAnExceptionGroupEndsWithItsCause(t *testing.T) {
	path := writeScript(t, "job.py", "raise ExceptionGroup('outer', [ExceptionGroup('inner', [KeyError('boom')])])")
	run := simulate(t, newest.loadCommand(t, ".", process.Options{Native: true}, path), 1)
	require.Equal(t, guest.Exit{Code: 1, Crashed: true}, run.Processes[0].Exit)
	require.Regexp(t, `^.*KeyError.*'boom'.*\n$`, run.output)
}

func TestNativeTracebackHasOnlyTheProgramsFrames(t *testing.T) {
	path := writeScript(t, "job.py", "import json\njson.loads('boom')")
	output := simulate(t, newest.loadCommand(t, ".", process.Options{Native: true}, path), 1).output
	require.Regexp(t, `^.*job.py", line 2, in <module>\n.*JSONDecodeError: Expecting value.*\n$`, output)
}

func TestUncaughtExceptionIsACrashOnTheNativeRuntime(t *testing.T) {
	for source, crashes := range map[string]bool{
		"Promise.reject(new Error('lost'));":                                 true,
		"process.on('uncaughtException', () => process.exit(1)); throw 'x';": false,
	} {
		path := writeScript(t, "job.js", source)
		exit := simulate(t, newest.loadCommand(t, ".", process.Options{Native: true}, path), 1).Processes[0].Exit
		require.Equal(t, guest.Exit{Code: 1, Crashed: crashes}, exit)
	}
}
