package wasm

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing/fstest"

	"github.com/tetratelabs/wazero/api"

	"locksim/internal/harness/guest"
)

// The two directories that a process sees.
const (
	workDir = "app"
	zoneDir = "usr/share/zoneinfo"
)

// The file types of WASI.
const (
	typeDevice    = 2
	typeDirectory = 3
	typeFile      = 4
	typeSocket    = 6
)

// fileSystem is the read-only fs.FS of a process: the program's folder as its
// working directory and under its real path, and the time zone database.
type fileSystem struct {
	folder *os.Root
	zones  fs.FS
}

func openFileSystem(folder, goroot string) (*fileSystem, error) {
	// Some distributions ship Go without its own database.
	zones := os.DirFS("/" + zoneDir)
	if data, err := os.ReadFile(filepath.Join(goroot, "lib", "time", "zoneinfo.zip")); err == nil {
		if zones, err = zip.NewReader(bytes.NewReader(data), int64(len(data))); err != nil {
			return nil, err
		}
	}
	root, err := os.OpenRoot(folder)
	return &fileSystem{root, zones}, err
}

func (f *fileSystem) Open(name string) (fs.File, error) {
	realPath := strings.TrimPrefix(filepath.ToSlash(f.folder.Name()), "/")
	for _, mount := range []struct {
		at    string
		files fs.FS
	}{{realPath, f.folder.FS()}, {workDir, f.folder.FS()}, {zoneDir, f.zones}} {
		if rest, ok := strings.CutPrefix(name+"/", mount.at+"/"); ok {
			return mount.files.Open(path.Clean(rest))
		}
	}
	return nil, fs.ErrNotExist
}

// filesFor returns the file system that serves a path: the host's, if it mounts
// a file there, or else the program's.
func (p *process) filesFor(name string) fs.FS {
	if mounts, ok := p.host.(guest.Mounts); ok {
		if content, ok := mounts.MountedFile("/" + name); ok {
			return fstest.MapFS{name: {Data: []byte(content)}}
		}
	}
	return p.program.files
}

// openFile is a file or directory, read whole when it was opened.
type openFile struct {
	*bytes.Reader
	path    string
	info    fs.FileInfo
	entries []fs.DirEntry
}

func fileType(directory bool) uint64 {
	if directory {
		return typeDirectory
	}
	return typeFile
}

func statRoot(_ *process, m api.Memory, a []uint64) uint32 {
	if a[0] != rootDescriptor {
		return errBadFile
	}
	m.WriteUint64Le(uint32(a[1]), uint64(len("/"))<<32)
	return 0
}

func nameRoot(_ *process, m api.Memory, a []uint64) uint32 {
	m.WriteString(uint32(a[1]), "/")
	return 0
}

// resolve returns the path that the first four arguments of a path_ call name.
func (p *process) resolve(m api.Memory, a []uint64) string {
	parent := ""
	if dir, ok := p.descriptor(a[0]).(*openFile); ok {
		parent = dir.path
	}
	return path.Join("/", parent, string(view(m, a[2], a[3])))[1:]
}

func (p *process) open(m api.Memory, a []uint64) uint32 {
	const createOrTruncate, rightToWrite, appends = 1 | 8, 1 << 6, 1
	f := &openFile{path: p.resolve(m, a)}
	files := p.filesFor(f.path)
	if a[4]&createOrTruncate != 0 || a[5]&rightToWrite != 0 {
		need := guest.Need{What: "writing to the file /" + f.path, Name: "/" + f.path}
		if a[7]&appends != 0 { // It is a log, unless the locked work opens it.
			need.Kind = guest.Tool
		}
		p.lacks(need, guest.Caller{})
		return errReadOnly
	}
	var data []byte
	var err error
	switch f.info, err = fs.Stat(files, f.path); {
	case err != nil:
		return errNoSuchFile
	case f.info.IsDir():
		f.entries, err = fs.ReadDir(files, f.path)
	case f.info.Size() > memoryLimit:
		p.reportUnsupported("the file /" + f.path + ", which is larger than the memory limit")
		return errNotSupported
	default:
		data, err = fs.ReadFile(files, f.path)
	}
	if err != nil {
		return errno(err)
	}
	f.Reader = bytes.NewReader(data)
	m.WriteUint32Le(uint32(a[8]), p.allocate(f))
	return 0
}

// writeStat leaves times and inode numbers at zero, so that they cannot change a trace.
func writeStat(m api.Memory, at, kind uint64, size int64) uint32 {
	clear(view(m, at, 64))
	m.WriteUint64Le(uint32(at)+16, kind)
	if kind == typeFile {
		m.WriteUint64Le(uint32(at)+32, uint64(size))
	}
	return 0
}

func (p *process) statPath(m api.Memory, a []uint64) uint32 {
	name := p.resolve(m, a)
	info, err := fs.Stat(p.filesFor(name), name)
	if err != nil {
		return errNoSuchFile
	}
	return writeStat(m, a[4], fileType(info.IsDir()), info.Size())
}

func (p *process) statDescriptor(m api.Memory, a []uint64) uint32 {
	if f, ok := p.descriptor(a[0]).(*openFile); ok {
		return writeStat(m, a[1], fileType(f.info.IsDir()), f.Size())
	}
	return writeStat(m, a[1], typeSocket, 0)
}

func (p *process) readAt(m api.Memory, a []uint64) uint32 {
	f, ok := p.descriptor(a[0]).(*openFile)
	if !ok {
		return errBadFile
	}
	n, err := f.ReadAt(buffer(m, a[1]), int64(a[3]))
	m.WriteUint32Le(uint32(a[4]), uint32(n))
	return errno(err)
}

func (p *process) seek(m api.Memory, a []uint64) uint32 {
	f, ok := p.descriptor(a[0]).(*openFile)
	if !ok {
		return errBadFile
	}
	offset, err := f.Seek(int64(a[1]), int(a[2]))
	m.WriteUint64Le(uint32(a[3]), uint64(offset))
	return errno(err)
}

func (p *process) readDirectory(m api.Memory, a []uint64) uint32 {
	f, ok := p.descriptor(a[0]).(*openFile)
	if !ok {
		return errBadFile
	}
	var out []byte
	for i := a[3]; i < uint64(len(f.entries)) && uint64(len(out)) < a[2]; i++ {
		entry := f.entries[i]
		out = binary.LittleEndian.AppendUint64(out, i+1) // The cookie of the next entry.
		out = binary.LittleEndian.AppendUint64(out, i+1) // The inode number.
		out = binary.LittleEndian.AppendUint64(out, uint64(len(entry.Name()))|fileType(entry.IsDir())<<32)
		out = append(out, entry.Name()...)
	}
	m.WriteUint32Le(uint32(a[4]), uint32(copy(view(m, a[1], a[2]), out)))
	return 0
}
