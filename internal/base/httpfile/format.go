package httpfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/tidwall/gjson"

	"locksim/internal/base/textfile"
)

const (
	// maxExportSize bounds a Postman or HAR file, which is held in memory. A recording has every script and image of its pages.
	maxExportSize = 256 << 20
	// maxRequests bounds the requests of such a file, and of a .http file that is raced.
	maxRequests = 10_000
	wantFormat  = "want a .http file, a Postman collection (v2.0 or v2.1) or a HAR file"
)

var (
	errTooMany = fmt.Errorf("the file has more than the limit of %d requests: want a part of them, such as one folder", maxRequests)
	jsonStart  = regexp.MustCompile(`^\s*(\[|\{\s*([^{]|$))`)
	// otherFormats explain why a file could not be read. The first that matches counts.
	otherFormats = []struct {
		name string
		mark *regexp.Regexp
	}{
		{"a binary file", regexp.MustCompile(`[\x00-\x08]`)},
		{"an OpenAPI description, which Postman can import", regexp.MustCompile(`(?m)(^|")(openapi|swagger)"?\s*:\s*["']?\d`)},
		{"an export of Insomnia, which can also export HAR", regexp.MustCompile(`"__export_format"|(?m)^type: \w+\.insomnia\.rest`)},
		{"a file of Bruno, which can export for Postman", regexp.MustCompile(`^meta \{|"brunoConfig"|"seq"\s*:|^opencollection:`)},
		{"a Postman collection v1, which Postman can export as v2.1", regexp.MustCompile(`"collectionId"\s*:|"folders_order"\s*:`)},
		{"XML or HTML", regexp.MustCompile(`^\s*<[?!\w]`)},
		{"YAML", regexp.MustCompile(`^(#.*\n|\s)*(---|(- )?[\w-]+:\s)`)},
	}
)

// load returns the text of a file. It reads each once, since it may be a pipe.
func (r *Reader) load(path string) (string, error) {
	if r.files == nil {
		r.files = map[string]loadedFile{}
	}
	file, known := r.files[path]
	if !known {
		file.text, file.err = readText(path)
		r.files[path] = file
	}
	return file.text, file.err
}

type loadedFile struct {
	text string
	err  error
}

func readText(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	decoded, err := textfile.NewReader(file)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	limit := int64(textfile.MaxSize)
	_, err = io.Copy(&text, io.LimitReader(decoded, limit+1))
	if err == nil && jsonStart.MatchString(text.String()) {
		limit = maxExportSize
		_, err = io.Copy(&text, io.LimitReader(decoded, limit))
	}
	if int64(text.Len()) > limit {
		return "", fmt.Errorf("the file is larger than the limit of %d MiB: want at most %d MiB of .http, or %d MiB of Postman or HAR",
			limit>>20, textfile.MaxSize>>20, maxExportSize>>20)
	}
	return text.String(), err
}

// InOrder returns arguments in the order in which to read them: Postman's environments come first.
func (r *Reader) InOrder(arguments []string) []string {
	var environments, others []string
	for _, argument := range arguments {
		if namesFile(argument) {
			if text, err := r.load(argument); err == nil && IsEnvironment(text) { // Read reports the error.
				environments = append(environments, argument)
				continue
			}
		}
		others = append(others, argument)
	}
	return append(environments, others...)
}

// readAnyFormat tells the format of a file by its content.
func (s *source) readAnyFormat(text string) error {
	if !jsonStart.MatchString(text) {
		err := s.readFile(text)
		if err == nil {
			return nil
		}
		s.Secrets.Scan(text) // The error may quote a line.
		if hasExtension(s.path, ".http", ".rest") {
			return err
		}
		return explainFormat(text, fmt.Errorf("%w (read as a .http file, since it is neither a Postman collection nor HAR)", err))
	}
	if syntax, bad := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), &struct{}{})); bad {
		return fmt.Errorf("line %d: malformed JSON: %w: %s", 1+strings.Count(text[:syntax.Offset], "\n"), syntax, wantFormat)
	}
	if log := gjson.Get(text, "log"); log.Get("entries").IsArray() {
		return s.readHAR(log)
	}
	if root := unwrapped(text, "collection"); root.Get("item").IsArray() || root.Get("item").IsObject() {
		return s.readPostman(root)
	}
	if IsEnvironment(text) {
		s.Environments = append(s.Environments, text)
		return nil
	}
	return explainFormat(text, errors.New(`this JSON has neither Postman's "item" nor HAR's "log.entries": `+wantFormat))
}

func explainFormat(text string, otherwise error) error {
	for _, format := range otherFormats {
		if format.mark.MatchString(text[:min(len(text), textfile.MaxSize)]) {
			return fmt.Errorf("this is %s: %s", format.name, wantFormat)
		}
	}
	return otherwise
}

// unwrapped returns a document without the object in which Postman's API puts it.
func unwrapped(text, wrapper string) gjson.Result {
	if inner := gjson.Get(text, wrapper); inner.IsObject() {
		return inner
	}
	return gjson.Parse(text)
}
