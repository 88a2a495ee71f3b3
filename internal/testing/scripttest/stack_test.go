//go:build interpreters && linux

package scripttest

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
)

// stack holds programs on common libraries. Each has a line that ends in "bug", unless FIXED is set.
const stack = testdata + "stack"

// stackCommands is the folder with the Python and the console scripts for those programs.
func stackCommands() string { return filepath.Join(os.Getenv("LOCKSIM_STACK"), "bin") }

// testStack runs simrun test in the folder of those programs, and returns its result and its warnings.
func (i installation) testStack(t *testing.T, arguments string) (result testreport.Result, warnings string) {
	command := i.simrun(t, append([]string{"test", "--format", "json", "--profile", "everyday"}, strings.Fields(arguments)...)...)
	command.Env = append(command.Env, "LOCKSIM_PYTHON="+stackCommands()+"/python", "PATH="+stackCommands()+":"+os.Getenv("PATH"))
	var stdout, stderr bytes.Buffer
	command.Dir, command.Stdout, command.Stderr = stack, &stdout, &stderr
	err := command.Run()
	require.NoError(t, json.Unmarshal(stdout.Bytes(), &result), "%v\n%s", err, &stderr)
	t.Logf("%v of CPU time", command.ProcessState.UserTime()+command.ProcessState.SystemTime())
	return result, stderr.String()
}

func TestOrdinaryStackNeedsNoFlag(t *testing.T) {
	t.Parallel()
	const (
		noTTL, lost = "never-expires", "lost-update"
		// Most bugs show in the first runs, and some once the holder has been killed at a later place.
		first, killed = "--budget 1 ", "--budget 30 "
		database      = " --postgres schema.sql"
	)
	secondOfTheirKind := []string{"pino transport", "TypeScript modules", "log and temporary files", "uvloop"}
	slowTwins := []string{"NestJS", "TypeORM", "SQLAlchemy, asyncpg"}
	for name, c := range map[string]struct {
		version         installation
		arguments, rule string
		// budget is what finding the bug takes, and native why it needs that runtime.
		budget, native string
	}{
		"thread pool, optional addon": {oldest, "job.js", noTTL, killed, ""},
		"pino transport":              {newest, "-- node job.js transport", noTTL, killed, "a worker thread"},
		"NestJS":                      {newest, "nest/src/main.ts --request pay.http", noTTL, killed, ""},
		"TypeScript modules":          {oldest, "-- node esm/src/main.ts", noTTL, killed, ""},
		"postgres package":            {oldest, "tagged.js" + database, lost, first, ""},
		"TypeORM":                     {oldest, "typeorm/main.ts" + database, lost, first, ""},
		"Prisma":                      {newest, "prisma/main.ts" + database, lost, first, ""},
		"SQLAlchemy, asyncpg":         {newest, "orm.py" + database, lost, first, ""},
		"log and temporary files":     {newest, "-- python -m app.worker job.log", noTTL, first, "write access to the file"},
		"uvloop":                      {newest, "--request pay.http -- uvicorn --lifespan off app.api:api", noTTL, killed, "native code"},
	} {
		t.Run(name, func(t *testing.T) {
			if slices.Contains(secondOfTheirKind, name) {
				pinned.Only(t)
			}
			t.Parallel()
			result, warnings := c.version.testStack(t, "--fail-fast "+c.budget+c.arguments)
			at := slices.IndexFunc(result.Findings, func(f testreport.Finding) bool { return f.Rule == c.rule })
			require.NotEqual(t, -1, at, "%+v\n%+v", result.Findings, result.NotTested)
			require.Regexp(t, ` bug$`, sourceLine(t, filepath.Join(stack, result.Findings[at].File), result.Findings[at].Line))
			require.Equal(t, c.native != "", strings.Contains(warnings, "tested with --native"), warnings)
			require.Contains(t, warnings, c.native)

			if slices.Contains(slowTwins, name) && !pinned.On() {
				return
			}
			twin, _ := c.version.testStack(t, "--env FIXED=1 "+c.arguments)
			simruntest.RequireTwin(t, twin)
			require.NoFileExists(t, filepath.Join(stack, "job.log"))
		})
	}
}

// loadCommand loads a command line in a folder.
func (i installation) loadCommand(t *testing.T, folder string, o process.Options, words ...string) process.Program {
	t.Chdir(folder)
	t.Setenv("LOCKSIM_NODE", i.node())
	t.Setenv("LOCKSIM_PYTHON", i.python())
	o.Command, o.Args = true, words[1:]
	program, err := process.Load(t.Context(), words[0], o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, program.Runtime.Close()) })
	return program
}

// requireAcquireAtBug requires that the first acquire comes from the marked line, and only through files with an extension.
func requireAcquireAtBug(t *testing.T, run simulation, extension string) {
	t.Helper()
	at := slices.IndexFunc(run.Requests, func(r *evidence.Request) bool { return strings.HasPrefix(r.Text, "SET lock:") })
	require.NotEqual(t, -1, at, run.output)
	callers := run.Requests[at].Caller.Stack
	require.NotEmpty(t, callers)
	require.Regexp(t, ` bug$`, sourceLine(t, callers[0].File, callers[0].Line))
	for _, site := range callers {
		require.Equal(t, extension, filepath.Ext(site.File), site)
	}
}

func TestCeleryCommandRepeatsItself(t *testing.T) {
	program := newest.loadCommand(t, stack, process.Options{}, stackCommands()+"/celery", "-A", "app.tasks", "worker", "--pool=solo")
	for range 3 { // The first two are on interpreters of their own.
		requireAcquireAtBug(t, simulate(t, program, 1), ".py")
	}
}

// The pinned uvloop buffers a write until its task has yielded. With 0.24, which sends at once, this would test nothing.
func TestBufferedWriteOfUvloopHasItsLine(t *testing.T) {
	const source = "import asyncio, uvloop, app.api; uvloop.run(app.api.api(None, None, asyncio.Queue().put))"
	program := newest.loadCommand(t, stack, process.Options{Native: true}, stackCommands()+"/python", "-c", source)
	requireAcquireAtBug(t, simulate(t, program, 1), ".py")
}

// projectWith returns a copy of the TypeScript project with ES modules, which has one of the installed compilers.
func projectWith(t *testing.T, compiler string) string {
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS(stack+"/esm")))
	require.NoError(t, os.Mkdir(folder+"/node_modules", 0o700))
	for name, installed := range map[string]string{"typescript": compiler, "ioredis": "ioredis"} {
		target, err := filepath.Abs(filepath.Join(stack, "node_modules", installed))
		require.NoError(t, err)
		require.NoError(t, os.Symlink(target, filepath.Join(folder, "node_modules", name)))
	}
	return folder
}

func TestTypeScriptOnEachRuntimeAndCompiler(t *testing.T) {
	for name, c := range map[string]struct {
		version  installation
		compiler string
		process.Options
	}{
		"TypeScript 5":   {version: newest, compiler: "typescript5"},
		"native, oldest": {oldest, "typescript", process.Options{Native: true}},
		"native, newest": {newest, "typescript", process.Options{Native: true}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.version == oldest {
				pinned.Only(t)
			}
			program := c.version.loadCommand(t, projectWith(t, c.compiler), c.Options, "node", "src/main.ts")
			requireAcquireAtBug(t, simulate(t, program, 1), ".ts")
		})
	}
}

func TestCompiledOutputHasTheLinesOfItsSource(t *testing.T) {
	const source = `import Redis from 'ioredis';

interface Shifted {
  lines: number;
}

const redis = new Redis();
redis.set('lock:report', 'owner', 'NX').then(() => { // bug
  redis.disconnect();
  throw new Error('in line ten');
});
`
	for _, option := range []string{"--sourceMap", "--inlineSourceMap"} {
		t.Run(option, func(t *testing.T) {
			folder := projectWith(t, "typescript")
			require.NoError(t, os.WriteFile(folder+"/job.cts", []byte(source), 0o600))
			const tsc = "node_modules/typescript/bin/tsc"
			compile := exec.Command(newest.node(), tsc, "--ignoreConfig", "--noCheck", "--outDir", "dist", option, "job.cts")
			compile.Dir = folder
			outputOf(t, compile, 0)
			run := simulate(t, oldest.loadCommand(t, folder, process.Options{}, "node", "dist/job.cjs"), 1)
			requireAcquireAtBug(t, run, ".cts")
			require.Contains(t, run.output, "job.cts:10")
		})
	}
}

func TestLazyQueryHasItsLineUnderAnOldTarget(t *testing.T) {
	const source = `import Redis from 'ioredis';

const redis = new Redis();
async function main() {
  await require('lazy')(redis); // bug
  redis.disconnect();
}
main();
`
	folder := projectWith(t, "typescript") + "/old"
	require.NoError(t, os.CopyFS(folder, fstest.MapFS{
		"job.cts":       {Data: []byte(source)},
		"tsconfig.json": {Data: []byte(`{"compilerOptions": {"target": "es2016", "module": "commonjs"}}`)},
		"node_modules/lazy/index.js": {
			Data: []byte(`module.exports = db => ({ then: done => db.set('lock:report', 'owner', 'NX').then(done) });`)},
	}))
	requireAcquireAtBug(t, simulate(t, newest.loadCommand(t, folder, process.Options{}, "node", "job.cts"), 1), ".cts")
}

func TestBrokenTypeScriptProjectIsBadUsage(t *testing.T) {
	t.Parallel()
	folder := projectWith(t, "typescript")
	require.NoError(t, os.WriteFile(folder+"/tsconfig.json", []byte(`{"extends": "./absent.json"}`), 0o600))
	require.Regexp(t, `compiling main.ts: .*absent.json`, outputOf(t, newest.simrun(t, "test", folder+"/src/main.ts"), badUsage))
}
