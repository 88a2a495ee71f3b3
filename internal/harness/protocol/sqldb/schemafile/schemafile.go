// Package schemafile makes one schema of the SQL files that a project has: dumps, seed rows and folders of migrations.
// The schema is a single text, so that a saved run needs none of the files.
package schemafile

import (
	"fmt"
	"os"
	"strings"

	"locksim/internal/base/escape"
	"locksim/internal/base/textfile"
)

// File is one of the scripts of a schema. Each runs in a session of its own, as it would with a database's client.
type File struct {
	// Name is empty if the schema has only this file.
	Name, SQL string
}

// Locate adds the file's name to an error in it.
func (f File) Locate(err error) error {
	if err == nil || f.Name == "" {
		return err
	}
	return fmt.Errorf("%s: %w", f.Name, err)
}

// header comes before each file of a schema that has several. The file's name ends its line.
const header = "\n-- locksim: the file "

// Split returns the files of a schema.
func Split(schema string) (files []File) {
	joined, several := strings.CutPrefix("\n"+schema, header)
	if !several {
		return []File{{SQL: schema}}
	}
	for part := range strings.SplitSeq(joined, header) {
		name, sql, _ := strings.Cut(part, "\n")
		files = append(files, File{name, sql})
	}
	return files
}

// Reader reads the files of one product.
type Reader struct {
	// Decode returns SQL for the bytes of a file. What it leaves that is not UTF-8 counts as Windows-1252.
	Decode func(content string) (string, error)
	// Skipped is told of each SQL file in a folder that is left out for a reason that the user may not know.
	Skipped func(path, reason string)
	// Recognized, unless it is nil, is told each folder's tool, or "", and the files that are applied.
	Recognized func(folder, tool string, files []string)
}

// Read returns the schema that some files and folders give, in that order.
func (r Reader) Read(paths []string) (string, error) {
	var joined strings.Builder
	for _, path := range paths {
		names, err := r.expand(path)
		if err != nil {
			return "", err
		}
		for _, name := range names {
			sql, err := r.readFile(name)
			if err != nil || len(paths) == 1 && name == path {
				return sql, err
			}
			if joined.WriteString(header + escape.Line(name) + "\n" + sql); joined.Len() > textfile.MaxSize {
				return "", fmt.Errorf("with %s, the files are larger than the limit of %d MiB: want fewer rows", name, textfile.MaxSize>>20)
			}
		}
	}
	return strings.TrimPrefix(joined.String(), "\n"), nil
}

func (r Reader) expand(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return []string{path}, nil // Reading it gives the error.
	}
	return r.migrations(path)
}

func (r Reader) readFile(path string) (string, error) {
	text, err := textfile.ReadFileWith(path, r.Decode)
	return upPart(text), err
}
