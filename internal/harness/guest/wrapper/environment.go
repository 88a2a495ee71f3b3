package wrapper

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// locating matches the real variables with which tools find themselves and their interpreters. A wrapper gets no others.
var locating = regexp.MustCompile(`^(PATH|HOME|LD_LIBRARY_PATH|JAVA_HOME|VIRTUAL_ENV|CONDA_PREFIX|` +
	`(ASDF|BUNDLE|COREPACK|GEM|JENV|MISE|NODENV|NVM|PDM|PIPENV|PNPM|POETRY|PYENV|RBENV|UV|VOLTA|XDG)_\w+)$`)

// inherited matches those of them that the command needs too, because Bundler looks for the gems again.
var inherited = regexp.MustCompile(`^(BUNDLE|GEM)_`)

// settings keep tools from installing anything, which would fail, and from running the command in their own process.
var settings = map[string]string{
	"npm_config_offline": "true", "npm_config_yes": "false", "npm_config_update_notifier": "false", "npm_config_logs_max": "0",
	"npm_config_verify_deps_before_run": "false", "pnpm_config_verify_deps_before_run": "false", "COREPACK_ENABLE_NETWORK": "0",
	"UV_OFFLINE": "1", "UV_NO_SYNC": "1", "UV_PYTHON_DOWNLOADS": "never", "PYTHONDONTWRITEBYTECODE": "1",
	"BUNDLE_DISABLE_EXEC_LOAD": "true",
}

// scratchVariables name the folders that tools must be able to write to.
var scratchVariables = []string{"TMPDIR", "UV_CACHE_DIR", "YARN_CACHE_FOLDER"}

// bookkeeping holds the variables that describe the chain of wrappers. A simulated process has no use for them.
var bookkeeping = []string{"PATH", "_", "SHLVL", "OLDPWD"}

// environment lends a wrapper what it needs beside the variables of a simulated process, and takes that back from the command.
type environment struct {
	simulated, lent map[string]string
	scratch         string
}

func newEnvironment(simulated []string, scratch string) environment {
	e := environment{simulated: toMap(simulated), lent: toMap(os.Environ()), scratch: scratch}
	maps.DeleteFunc(e.lent, func(name, _ string) bool {
		_, overridden := e.simulated[name]
		return !locating.MatchString(name) || overridden && name != "PATH" && name != "HOME"
	})
	maps.Copy(e.lent, settings)
	for _, name := range scratchVariables {
		e.lent[name] = scratch
	}
	return e
}

func (e environment) forWrapper() []string {
	all := maps.Clone(e.simulated)
	maps.Copy(all, e.lent)
	return toList(all)
}

func (e environment) forCommand(observed []string) []string {
	all := toMap(observed)
	for name, value := range all {
		lent, wasLent := e.lent[name]
		isOurs := wasLent && lent == value && !inherited.MatchString(name)
		if !isOurs && !slices.Contains(bookkeeping, name) && !strings.Contains(value, e.scratch) {
			continue
		}
		if own, found := e.simulated[name]; found {
			all[name] = own
		} else {
			delete(all, name)
		}
	}
	return toList(all)
}

func toMap(pairs []string) map[string]string {
	values := map[string]string{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	return values
}

func toList(values map[string]string) (pairs []string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, name+"="+values[name])
	}
	return pairs
}
