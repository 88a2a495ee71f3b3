package stepped

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Initializing a data folder takes most of a server's start. So the first one is kept in the user's cache, as one file
// that is there in whole or not at all. The script uses the folder "data" if that exists. Otherwise it initializes it,
// and leaves a copy in "pristine".

// template returns the path of that file for this installation and these settings, or "" if the user has no cache.
func (s *server) template() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", nil
	}
	program, err := os.Stat(filepath.Join(s.binaries, s.Programs[0]))
	if err != nil {
		return "", err
	}
	identity := fmt.Sprintln(s.binaries, program.Size(), program.ModTime().UnixNano(), s.Script, s.Settings)
	return filepath.Join(cache, "locksim", fmt.Sprintf("%s-%.12x.tar", s.Programs[0], sha256.Sum256([]byte(identity)))), nil
}

// unpack fills the data folder from a template, if that can be opened.
func (s *server) unpack(template string) (err error) {
	file, err := os.Open(template)
	if err != nil {
		return nil // The script initializes the folder.
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	data := filepath.Join(s.folder, "data")
	err = errors.Join(os.Mkdir(data, 0o700), handOver(data))
	for archive := tar.NewReader(file); err == nil; {
		err = unpackNext(archive, data)
	}
	if err != io.EOF {
		return fmt.Errorf("%s: %w; delete that file", template, err)
	}
	return nil
}

func unpackNext(archive *tar.Reader, folder string) error {
	entry, err := archive.Next()
	if err != nil {
		return err
	}
	path := filepath.Join(folder, entry.Name)
	if !filepath.IsLocal(entry.Name) {
		return tar.ErrInsecurePath
	}
	if entry.Typeflag == tar.TypeDir {
		return errors.Join(os.Mkdir(path, 0o700), handOver(path))
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, archive)
	return errors.Join(err, file.Close(), handOver(path))
}

// handOver makes a file the server's.
func handOver(path string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return os.Lchown(path, nobody, nobody)
}

// keep makes a template of a folder that the script has just initialized. Without room in the cache, the next start is only slower.
func (s *server) keep(template string) error {
	pristine := filepath.Join(s.folder, "pristine")
	if _, err := os.Stat(pristine); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if template == "" || os.MkdirAll(filepath.Dir(template), 0o700) != nil {
		return os.RemoveAll(pristine)
	}
	file, err := os.CreateTemp(filepath.Dir(template), "partial-")
	if err != nil {
		return os.RemoveAll(pristine)
	}
	archive := tar.NewWriter(file)
	if errors.Join(archive.AddFS(os.DirFS(pristine)), archive.Close(), file.Close()) != nil || os.Rename(file.Name(), template) != nil {
		err = os.Remove(file.Name())
	}
	return errors.Join(err, os.RemoveAll(pristine))
}
