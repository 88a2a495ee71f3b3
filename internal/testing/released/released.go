// Package released holds files that earlier releases wrote, and compares today's output
// with those of 5dc75cf. Each folder in testdata has a README.md with the command behind each file.
package released

import (
	"embed"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const folder = "testdata/5dc75cf"

//go:embed testdata
var files embed.FS

// Copy returns a temporary folder with all the files of 5dc75cf.
func Copy(t *testing.T) string {
	t.Helper()
	return CopyOf(t, "5dc75cf")
}

// CopyOf returns a temporary folder with all the files of a release.
func CopyOf(t *testing.T, commit string) string {
	t.Helper()
	release, err := fs.Sub(files, "testdata/"+commit)
	require.NoError(t, err)
	copied := t.TempDir()
	require.NoError(t, os.CopyFS(copied, release))
	return copied
}

// Read returns one of the files of 5dc75cf.
func Read(t *testing.T, name string) []byte {
	t.Helper()
	content, err := files.ReadFile(folder + "/" + name)
	require.NoError(t, err)
	return content
}

// wording lists the JSON fields that hold sentences, which a release may reword.
var wording = []string{"because", "cause", "detail", "fix", "message", "reason", "text", "title"}

// effort lists the JSON fields that count runs, of which a release may make more.
var effort = []string{"completed", "runs"}

// AssertJSON asserts that today's output has every field of a released file, with
// the same value unless that is wording or effort. It may have more fields, and test more faults.
func AssertJSON(t *testing.T, name, today string) {
	t.Helper()
	var want, got any
	require.NoError(t, json.Unmarshal(Read(t, name), &want))
	require.NoError(t, json.Unmarshal([]byte(today), &got))
	assertKept(t, name, want, got)
}

func assertKept(t *testing.T, path string, want, got any) {
	t.Helper()
	if !assert.IsType(t, want, got, path) {
		return
	}
	switch want := want.(type) {
	case map[string]any:
		for field, value := range want {
			now, kept := got.(map[string]any)[field]
			if _, isText := value.(string); isText && slices.Contains(wording, field) || slices.Contains(effort, field) {
				assert.IsType(t, value, now, "%s.%s", path, field)
			} else if assert.True(t, kept, "%s.%s is missing", path, field) {
				assertKept(t, path+"."+field, value, now)
			}
		}
	case []any:
		items := withoutNewRows(want, got.([]any))
		if assert.Len(t, items, len(want), path) {
			for i, now := range items {
				assertKept(t, fmt.Sprintf("%s[%d]", path, i), want[i], now)
			}
		}
	default:
		assert.Equal(t, want, got, path)
	}
}

// withoutNewRows leaves out the faults that a release did not test yet, and the entry on the faults that get no sequel.
func withoutNewRows(released, today []any) []any {
	name := func(item any) any {
		row, _ := item.(map[string]any)
		if what, _ := row["what"].(string); strings.HasPrefix(what, "recovery from some faults") && row["inconclusive"] == false {
			return what
		}
		return row["fault"]
	}
	return slices.DeleteFunc(slices.Clone(today), func(row any) bool {
		return name(row) != nil && !slices.ContainsFunc(released, func(old any) bool { return name(old) == name(row) })
	})
}

// testSuite is what a CI server reads in a JUnit report, without the wording.
type testSuite struct {
	Name     string `xml:"name,attr"`
	Failures string `xml:"failures,attr"`
	Errors   string `xml:"errors,attr"`
	Cases    []struct {
		Class   string    `xml:"classname,attr"`
		Name    string    `xml:"name,attr"`
		File    string    `xml:"file,attr"`
		Line    string    `xml:"line,attr"`
		Failure *struct{} `xml:"failure"`
		Skipped *struct{} `xml:"skipped"`
		Output  *struct{} `xml:"system-out"`
	} `xml:"testcase"`
}

// AssertJUnit asserts that the report at a path has every test case of the
// released one, with the same outcome. It may have more that do not fail.
func AssertJUnit(t *testing.T, path string) {
	t.Helper()
	today, err := os.ReadFile(path)
	require.NoError(t, err)
	want, got := parseJUnit(t, Read(t, "junit.xml")), parseJUnit(t, today)
	assert.Subset(t, got.Cases, want.Cases)
	want.Cases, got.Cases = nil, nil
	assert.Equal(t, want, got)
}

func parseJUnit(t *testing.T, text []byte) testSuite {
	t.Helper()
	var report struct {
		XMLName xml.Name  `xml:"testsuites"`
		Suite   testSuite `xml:"testsuite"`
	}
	require.NoError(t, xml.Unmarshal(text, &report))
	require.NotEmpty(t, report.Suite.Cases)
	return report.Suite
}
