package python

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
)

// Installers such as uv write no .pyc files, and a program must not write any, so each start would compile every library.
// A process that filled a cache by itself would allocate other objects than one that finds it full, and so have other
// addresses, orders of sets and times of garbage collection. Therefore it always asks for a module's entry, and always
// reads that (_locksim/bytecode.py). A missing entry is compiled meanwhile by another process (compiler.py).

// bytecodeFolder is the name of the cache in the bootstrap's folder. Its real path could affect the layout of memory.
const bytecodeFolder = "bytecode"

// bytecodeCache implements [lockstep.Aside]. An entry is named after its source and its compiler, so none can be stale.
type bytecodeCache struct {
	folder  string
	command []string
	// compiler identifies all but the source that an entry depends on.
	compiler []byte

	mu sync.Mutex
	// running is nil until an entry is missing.
	running     *exec.Cmd
	sources     io.WriteCloser
	entries     *bufio.Reader
	diagnostics bytes.Buffer
}

// newBytecodeCache takes the executable of an interpreter with its options, and the unpacked bootstrap.
func newBytecodeCache(python []string, unpacked string) (*bytecodeCache, error) {
	executable, err := filepath.EvalSymlinks(python[0])
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(executable)
	if err != nil {
		return nil, err
	}
	script, err := bootstrap.ReadFile("compiler.py")
	if err != nil {
		return nil, err
	}
	c := &bytecodeCache{
		folder:   filepath.Join(unpacked, bytecodeFolder),
		command:  slices.Concat(python, []string{"-S", filepath.Join(unpacked, "compiler.py")}),
		compiler: fmt.Appendf(nil, "%q %d %d %q %q", executable, info.Size(), info.ModTime().UnixNano(), python[1:], script),
	}
	if lasting, ok := lastingFolder(); ok {
		return c, os.Symlink(lasting, c.folder)
	}
	return c, os.Mkdir(c.folder, 0o700)
}

// lastingFolder returns a folder for entries that outlive the test. A container's user may have no home, or a read-only one.
func lastingFolder() (folder string, ok bool) {
	cache, err := os.UserCacheDir()
	folder = filepath.Join(cache, "locksim", bytecodeFolder)
	if err != nil || os.MkdirAll(folder, 0o700) != nil {
		return "", false
	}
	trial, err := os.MkdirTemp(folder, "new-")
	return folder, err == nil && os.Remove(trial) == nil
}

// Answer returns the name of the entry for a source file, or "" if the process has to compile that by itself.
func (c *bytecodeCache) Answer(path string) (string, error) {
	source, ok := readSource(path)
	if !ok {
		return "", nil
	}
	sum := sha256.Sum256(slices.Concat(c.compiler, source))
	name := hex.EncodeToString(sum[:])
	if err := c.provide(filepath.Join(c.folder, name), source); err != nil {
		return "", fmt.Errorf("caching the bytecode of %s: %w", path, err)
	}
	return name, nil
}

// readSource fails for a file that exists only in the memory of a native process.
func readSource(path string) (source []byte, ok bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, false
	}
	source, err := os.ReadFile(path)
	return source, err == nil
}

func (c *bytecodeCache) provide(entry string, source []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := os.Stat(entry); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	content, err := c.compile(source)
	if err != nil {
		return errors.Join(err, c.stop())
	}
	// Another test may read the entry as soon as it has its name.
	file, err := os.CreateTemp(c.folder, "new-")
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), entry)
}

func (c *bytecodeCache) compile(source []byte) ([]byte, error) {
	if err := c.start(); err != nil {
		return nil, err
	}
	if _, err := c.sources.Write(append(binary.BigEndian.AppendUint64(nil, uint64(len(source))), source...)); err != nil {
		return nil, err
	}
	var size uint64
	if err := binary.Read(c.entries, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	content := make([]byte, size)
	_, err := io.ReadFull(c.entries, content)
	return content, err
}

func (c *bytecodeCache) start() error {
	if c.running != nil {
		return nil
	}
	command := exec.Command(c.command[0], c.command[1:]...)
	command.Env, command.Stderr = append(slices.Clip(environment), "LD_LIBRARY_PATH="+os.Getenv("LD_LIBRARY_PATH")), &c.diagnostics
	sources, err := command.StdinPipe()
	if err != nil {
		return err
	}
	entries, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	c.running, c.sources, c.entries = command, sources, bufio.NewReader(entries)
	return nil
}

func (c *bytecodeCache) stop() error {
	if c.running == nil {
		return nil
	}
	err := errors.Join(c.sources.Close(), c.running.Wait())
	c.running = nil
	if err != nil {
		return fmt.Errorf("the compiler failed (%w): %.2000s", err, c.diagnostics.Bytes())
	}
	return nil
}

// Close implements [lockstep.Aside].
func (c *bytecodeCache) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stop()
}
