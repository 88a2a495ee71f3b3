package passwords

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// maxFiles and maxSize bound the search in one folder or archive. Larger files are not written by people.
	maxFiles, maxSize = 3000, 256 << 10
	// maxNamedSize is the size of the largest executable or archive.
	maxNamedSize = 256 << 20
)

// foreign holds the folders of other people's code.
var foreign = []string{"node_modules", "site-packages", "vendor", "__pycache__"}

// search collects the texts of a program. It passes over what cannot be read: the program cannot have its password from there.
type search struct {
	user  string
	texts []text
}

// readFiles returns the files and folders that a command line names, the files that a variable names, and then those
// beside the program and in the working directory.
func readFiles(user string, commandLine, env []string) []text {
	s := search{user: user}
	var folders []string
	for i, word := range slices.Concat(commandLine, env) {
		for _, name := range filepath.SplitList(word[strings.Index(word, "=")+1:]) {
			switch info, err := os.Stat(name); {
			case err != nil:
			case info.IsDir() && i < len(commandLine):
				folders = append(folders, filepath.Clean(name))
			case info.Mode().IsRegular() && info.Size() <= maxNamedSize:
				s.addNamed(name)
				if i == 0 && info.Size() <= maxSize { // It is a script, and not an interpreter.
					folders = append(folders, filepath.Dir(name))
				}
			}
		}
	}
	for _, folder := range slices.Compact(append(folders, ".")) {
		s.addFolder(os.DirFS(folder))
	}
	return s.texts
}

func (s *search) addNamed(name string) {
	content, err := os.ReadFile(name)
	if err != nil {
		return
	}
	if jar, err := zip.NewReader(bytes.NewReader(content), int64(len(content))); err == nil {
		s.addFolder(jar)
	} else if len(content) <= maxSize {
		s.texts = append(s.texts, text{linesOf(content), true})
	} else { // The strings of an executable may have no ends, so only a URL can be made out.
		s.texts = append(s.texts, text{lines: inURL.FindAllString(string(content), -1)})
	}
}

// addFolder adds the files in and below a folder, the nearest first.
func (s *search) addFolder(files fs.FS) {
	for queue, seen := []string{"."}, 0; len(queue) > 0 && seen < maxFiles; queue = queue[1:] {
		entries, err := fs.ReadDir(files, queue[0])
		if err != nil {
			continue
		}
		for _, entry := range entries[:min(len(entries), maxFiles-seen)] {
			name := entry.Name()
			hidden := strings.HasPrefix(name, ".") && !strings.HasPrefix(name, ".env")
			switch info, err := entry.Info(); {
			case err != nil || hidden || slices.Contains(foreign, name):
			case info.IsDir():
				queue = append(queue, path.Join(queue[0], name))
			case info.Mode().IsRegular() && info.Size() <= maxSize:
				s.addFile(files, path.Join(queue[0], name))
			}
		}
		seen += len(entries)
	}
}

func (s *search) addFile(files fs.FS, name string) {
	if content, err := fs.ReadFile(files, name); err == nil {
		lines := linesOf(content)
		// A file of one line may be the password itself.
		s.texts = append(s.texts, text{lines, len(lines) == 1 || bytes.Contains(content, []byte(s.user))})
	}
}

// linesOf returns the lines of a text, or the strings in compiled code.
func linesOf(content []byte) []string {
	return strings.FieldsFunc(string(content), func(r rune) bool { return r == utf8.RuneError || r != '\t' && unicode.IsControl(r) })
}
