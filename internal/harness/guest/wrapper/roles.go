package wrapper

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// role says what becomes of a program that a wrapper starts. Nothing in its behaviour tells "node npm-cli.js" from
// "node app.js" before it has run, so those that may run are listed, and all others are the user's.
type role int

const (
	// userCommand must not run.
	userCommand role = iota
	// utility computes a word for a shell.
	utility
	// shell runs what the user has written. Its own writes to files would be the user's too.
	shell
	// launcher starts the user's command.
	launcher
	// timer is a launcher that limits its time.
	timer
	// prober is a launcher that first runs other programs, such as Python, to learn about them.
	prober
	// probe is such a program, or one that it starts.
	probe
)

func (r role) wraps() bool { return r == shell || r == launcher || r == timer || r == prober }

var names = map[role][]string{
	utility: {
		"[", "awk", "basename", "cat", "cut", "dirname", "echo", "expr", "false", "gawk", "grep", "head", "ls", "mawk", "printenv", "printf",
		"pwd", "readlink", "realpath", "sed", "sort", "tail", "test", "tr", "true", "uname", "uniq", "wc", "which", "xargs",
	},
	shell: {"ash", "bash", "dash", "ksh", "sh", "zsh"},
	launcher: {
		"asdf", "corepack", "cross-env", "cross-env-shell", "dotenv", "dumb-init", "env", "env-cmd", "just", "make", "nice", "nohup",
		"npm", "npx", "pnpm", "tini", "yarn", "yarnpkg",
	},
	timer:  {"timeout"},
	prober: {"bundle", "bundler", "mise", "pdm", "pipenv", "poetry", "uv"},
}

var (
	interpreterName = regexp.MustCompile(`^(node|nodejs|python[\d.]*|ruby[\d.]*)$`)
	// launcherScript matches the files that the launchers for Node.js consist of. They start each other by these paths.
	launcherScript = regexp.MustCompile(`/(node_modules|nodejs)/(corepack|cross-env|dotenv-cli|env-cmd|npm|pnpm|yarn)/(bin/|dist/|src/bin/|cli\.js)` +
		`|/\.yarn/releases/|/yarn[^/]*/bin/yarn\.js$`)
	// versionSuffix is what Debian adds to the name of a Ruby tool.
	versionSuffix = regexp.MustCompile(`\d+\.\d+$`)
	// isolationFlag matches the options of Python that installers put into #! lines.
	isolationFlag = regexp.MustCompile(`^-[EIPs]+$`)
)

func isInterpreter(executable string) bool {
	return interpreterName.MatchString(filepath.Base(executable))
}

func roleOf(executable string, args []string, folder string) role {
	// With other arguments, hostname would set the name or ask a resolver.
	if filepath.Base(executable) == "hostname" && slices.Contains([]string{"", "-s", "--short"}, strings.Join(args, " ")) {
		return utility
	}
	if !isInterpreter(executable) {
		return roleByName(executable)
	}
	if len(args) > 0 && isolationFlag.MatchString(args[0]) {
		args = args[1:]
	}
	if len(args) == 0 {
		return userCommand
	}
	script := args[0]
	if strings.HasPrefix(filepath.Base(executable), "node") && (script == "--run" || strings.HasPrefix(script, "--run=")) {
		return launcher
	}
	if r := roleByName(script); r == launcher || r == prober {
		return r
	}
	if !filepath.IsAbs(script) {
		script = filepath.Join(folder, script)
	}
	if target, err := filepath.EvalSymlinks(script); err == nil && launcherScript.MatchString(target) {
		return launcher
	}
	return userCommand
}

func roleByName(path string) role {
	name := versionSuffix.ReplaceAllString(filepath.Base(path), "")
	for r, list := range names {
		if slices.Contains(list, name) {
			return r
		}
	}
	return userCommand
}
