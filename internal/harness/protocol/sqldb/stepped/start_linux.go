package stepped

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
)

// nobody owns the server of root, as whom databases refuse to run.
const nobody = 65534

// usableFolder matches the folders that fit into a socket address and LD_PRELOAD.
var usableFolder = regexp.MustCompile(`^/[\w./-]{0,60}$`)

type server struct {
	*Recipe
	tools
	folder string
	// listener is the socket to which each new backend connects for its turns.
	listener   int
	supervisor *exec.Cmd
	// lifeline is the supervisor's standard input.
	lifeline io.Closer
	backends map[*backend]bool
	buffer   [1 << 16]byte
}

// Start creates a server in a temporary folder that only its owner can enter.
// It inherits no environment, so it cannot be pointed to an existing database.
func Start(recipe *Recipe) (Server, error) {
	found, err := recipe.find()
	if err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp(temporaryFolder(), recipe.Folder)
	if err != nil {
		return nil, err
	}
	s := &server{Recipe: recipe, tools: found, folder: folder, listener: -1, backends: map[*backend]bool{}}
	if err := s.start(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *server) start() error {
	template, err := s.template()
	if err != nil {
		return err
	}
	if err := s.unpack(template); err != nil {
		return err
	}
	if err := s.prepare(); err != nil {
		return err
	}
	if err := s.launch(); err != nil {
		return err
	}
	return s.keep(template)
}

// temporaryFolder returns TMPDIR if the server can use it, or else /tmp.
func temporaryFolder() string {
	if !usableFolder.MatchString(os.TempDir()) {
		return "/tmp"
	}
	for folder := os.TempDir(); os.Geteuid() == 0 && folder != "/"; folder = filepath.Dir(folder) {
		if info, err := os.Stat(folder); err == nil && info.Mode()&0o001 == 0 {
			return "/tmp"
		}
	}
	return os.TempDir()
}

// prepare compiles the library and opens the control socket.
func (s *server) prepare() (err error) {
	if s.Library == "" {
		return handOver(s.folder)
	}
	library, control := filepath.Join(s.folder, "step.so"), filepath.Join(s.folder, "control")
	compile := exec.Command(s.compiler, "-shared", "-fPIC", "-pthread", "-o", library, "-xc", "-", "-ldl")
	compile.Stdin = strings.NewReader(s.Library)
	if output, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s: %w: %.500s", s.missing("a C compiler with the headers of glibc (apt install gcc libc6-dev)"), s.compiler, err, output)
	}
	if s.listener, err = syscall.Socket(syscall.AF_UNIX, syscall.SOCK_SEQPACKET|syscall.SOCK_CLOEXEC, 0); err != nil {
		return err
	}
	err = errors.Join(syscall.Bind(s.listener, &syscall.SockaddrUnix{Name: control}), syscall.Listen(s.listener, 1), limitWait(s.listener))
	if err != nil {
		return err
	}
	return errors.Join(handOver(library), handOver(control), handOver(s.folder))
}

// launch starts the server and waits until it accepts connections.
func (s *server) launch() error {
	cmd := exec.Command("/bin/sh", append([]string{"-c", s.Script, "supervise.sh", s.binaries, s.folder}, s.Settings...)...)
	cmd.Dir, cmd.Env = "/", []string{"TZ=UTC", "PATH=/usr/bin:/bin:" + os.Getenv("PATH"), "LD_BIND_NOW=1"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C is for the simulator.
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	log, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if s.lifeline, err = cmd.StdinPipe(); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.supervisor = cmd
	var lines []string
	for scanner := bufio.NewScanner(log); scanner.Scan(); {
		if strings.Contains(scanner.Text(), s.Ready) {
			return log.Close() // The server ignores errors in writing its log.
		}
		if lines = append(lines, scanner.Text()); strings.Contains(scanner.Text(), "cannot be preloaded") {
			lines = append(lines, "Set TMPDIR to a folder that is not mounted noexec.")
			break
		}
	}
	if os.Geteuid() == 0 {
		lines = append(lines, "Under root it runs as the user nobody, who must be able to read its installation.")
	}
	return fmt.Errorf("the server in %s did not start:\n%s", s.binaries, strings.Join(lines, "\n"))
}

func (s *server) Folders() (programs, own string) { return s.binaries, s.folder }

func (s *server) Close() (err error) {
	if s.supervisor != nil {
		err = errors.Join(s.lifeline.Close(), s.supervisor.Wait())
	}
	for b := range s.backends {
		err = errors.Join(err, b.close())
	}
	if s.listener >= 0 {
		err = errors.Join(err, syscall.Close(s.listener))
	}
	return errors.Join(err, os.RemoveAll(s.folder))
}
