// Package outfile writes output files atomically and guards against overwriting the user's data.
package outfile

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Write replaces the file at path with data. See WriteFunc.
func Write(path string, data []byte) error {
	return WriteFunc(path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// WriteFunc replaces the file at path with what write produces. If anything fails, the previous
// content stays. It follows symbolic links and keeps an existing file's permissions. Devices and
// pipes, such as /dev/stdout, are written directly.
func WriteFunc(path string, write func(io.Writer) error) error {
	return explain(path, writeFile(path, write))
}

// Check returns the error that a write to path is bound to end in, and changes nothing.
// It does not open a pipe, whose reader would take the close for the end of the output.
func Check(path string) error { return explain(path, check(path)) }

// CheckCreating is Check for a writer that first creates the missing folders of path.
func CheckCreating(path string) error {
	first := path
	for folder := filepath.Dir(first); folder != first; folder = filepath.Dir(first) {
		if _, err := os.Lstat(folder); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		first = folder
	}
	return explain(path, check(first))
}

func check(path string) error {
	switch existing, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case !existing.IsDir() && isStream(path, existing):
		return nil
	default:
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			return err
		}
		if err := file.Close(); err != nil {
			return err
		}
		path = Target(path)
	}
	file, err := createBeside(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

func explain(path string, err error) error {
	if err == nil {
		return nil
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err // The name of the temporary file would only confuse.
	}
	return fmt.Errorf("cannot write %s: %w", path, err)
}

func writeFile(path string, write func(io.Writer) error) error {
	existing, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return replace(path, nil, write)
	}
	if err != nil {
		return err
	}
	// Opening the file also refuses a read-only one, which a rename would replace.
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	if isStream(path, existing) {
		return errors.Join(writeBuffered(file, write), file.Close())
	}
	if err := file.Close(); err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	return replace(target, existing, write)
}

// isStream reports whether path is a device, a pipe, or a descriptor that the shell has opened.
func isStream(path string, info fs.FileInfo) bool {
	return !info.Mode().IsRegular() || path == "/dev/stdout" || path == "/dev/stderr" || strings.HasPrefix(path, "/dev/fd/")
}

// createBeside creates a temporary file that can be renamed to path.
func createBeside(path string) (*os.File, error) {
	return os.OpenFile(filepath.Join(filepath.Dir(path), ".simrun-"+rand.Text()+".tmp"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
}

func replace(path string, existing fs.FileInfo, write func(io.Writer) error) error {
	file, err := createBeside(path)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	if existing != nil {
		err = file.Chmod(existing.Mode().Perm())
	}
	if err := errors.Join(err, writeBuffered(file, write), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}

func writeBuffered(file *os.File, write func(io.Writer) error) error {
	buffer := bufio.NewWriter(file)
	if err := write(buffer); err != nil {
		return err
	}
	return buffer.Flush()
}
