package lockstep

import (
	"cmp"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"sync"
)

// carrier is the executable into which the shim loads a statically linked one (_shim/static.c). None of its own code runs.
const carrier = "/bin/sh"

// commandLauncher is the launcher of subprocesses. They are short, so it keeps no snapshots.
type commandLauncher struct {
	parent *parent
	// owner is the launcher of the program that starts them.
	owner launcher
	// inspected holds a func() (static bool, err error) for each executable.
	inspected sync.Map
}

// newCommands returns the program behind all subprocesses of a native one.
func newCommands(x *Program, p *parent) *Program {
	return &Program{launcher: &commandLauncher{parent: p, owner: x.launcher}, reuse: x.reuse, cache: cache{limit: cacheLimit}}
}

// proven follows the parent, so a subprocess has to repeat itself whenever that has to.
func (l *commandLauncher) proven() bool { return l.owner.proven() }

func (l *commandLauncher) close() error { return nil }

func (l *commandLauncher) launch(first start, skipped []step) (process, []step, error) {
	command, err := interpret(first.Command)
	if err != nil {
		return nil, nil, err
	}
	static, err := l.inspect(command.Path)
	if err != nil {
		return nil, nil, err
	}
	if static {
		first.Static, command.Path = []byte(command.Path), carrier
		if static, err := l.inspect(carrier); static || err != nil {
			return nil, nil, errors.Join(errors.New("it is statically linked, and "+carrier+" cannot load it"), err)
		}
	}
	// Python's cache would count as a change of files.
	command.Env = l.parent.Env(append(first.Command.Environ.split(), "PYTHONDONTWRITEBYTECODE=1"))
	f, err := l.parent.start(command)
	if err != nil {
		return nil, nil, err
	}
	return &commandProcess{fork: f, start: encode(first)}, skipped, nil
}

func (l *commandLauncher) inspect(path string) (static bool, err error) {
	once, _ := l.inspected.LoadOrStore(path, sync.OnceValues(func() (bool, error) { return l.parent.Inspect(path) }))
	return once.(func() (bool, error))()
}

// interpret follows the #! line of a script as the kernel would, because it is the interpreter that has to take the shim.
func interpret(c *command) (*exec.Cmd, error) {
	in := Invocation{Folder: c.Folder}
	path, args := in.Path(c.Path), c.Argv.split()
	line, err := readShebang(path)
	if len(line) > 1 {
		line = []string{line[0], strings.Join(line[1:], " ")}
	}
	if len(line) > 0 {
		path, args = in.Path(line[0]), slices.Concat(line, []string{c.Path}, args[min(1, len(args)):])
	}
	return &exec.Cmd{Path: path, Args: args, Dir: c.Folder}, err
}

// commandProcess is a running subprocess.
type commandProcess struct {
	*fork
	// start replaces the first line of its dialogue, which lacks what only the launcher knows. It is "" once it is sent.
	start string
}

func (p *commandProcess) exchange(line string) (string, error) {
	line, p.start = cmp.Or(p.start, line), ""
	return p.fork.exchange(line)
}

func (*commandProcess) reached(*turn, bool) error { return nil }
