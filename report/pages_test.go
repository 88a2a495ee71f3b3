package report_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/scenarios"
)

// TestLinks: each link of a page to another of this repository leads to a file that is there,
// and to a heading of it. Each run that a page names can be run.
func TestLinks(t *testing.T) {
	t.Parallel()
	paths := []string{"../README.md", "../REPORT.md", "../CONTRIBUTING.md"}
	for _, pattern := range []string{"../docs/*/*.md", "../examples/*/README.md"} {
		found, err := filepath.Glob(pattern)
		require.NoError(t, err)
		paths = append(paths, found...)
	}
	for _, path := range paths {
		text := read(t, path)
		for _, link := range regexp.MustCompile(`\]\(([^)\s]+)\)`).FindAllStringSubmatch(text, -1) {
			if strings.Contains(link[1], "://") {
				continue
			}
			file, heading, _ := strings.Cut(link[1], "#")
			to := path
			if file != "" {
				to = filepath.Join(filepath.Dir(path), file)
			}
			_, err := os.Stat(to)
			require.NoError(t, err, "%s links to it", path)
			if heading != "" {
				require.Contains(t, headings(read(t, to)), heading, "%s links to %s", path, link[1])
			}
		}
		for _, run := range regexp.MustCompile("`simrun run ([a-z0-9-]+)[` ]").FindAllStringSubmatch(text, -1) {
			require.NotNil(t, scenarios.Find(run[1]), "%s: simrun run %s", path, run[1])
		}
	}
}

// An option that fixes a reported failure can have a finding of its own. Then each page must lead to the other.
func TestFixesLinkToTheFindingsAboutTheirOptions(t *testing.T) {
	t.Parallel()
	rows := regexp.MustCompile(`(?m)^\| \[(case-\w+)\].*`).FindAllStringSubmatch(read(t, "../REPORT.md"), -1)
	omitted := regexp.MustCompile("(?m)^## (.*)\n\n.* omit `(\\w+)`")
	found, pairs := read(t, "../docs/reference/library-findings.md"), 0
	for _, finding := range omitted.FindAllStringSubmatch(found, -1) {
		for _, row := range rows {
			if strings.Contains(row[0], finding[2]) {
				pairs++
				require.Contains(t, row[0], "](docs/reference/library-findings.md#"+headings("## " + finding[1] + "\n")[0]+")")
				require.Contains(t, found, ".md#"+row[1]+")")
			}
		}
	}
	require.Positive(t, pairs)
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// headings are the names by which GitHub knows the headings of a page: in small letters, without
// punctuation, and with hyphens for blanks.
func headings(text string) []string {
	var names []string
	for _, h := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(text, -1) {
		plain := regexp.MustCompile(`[^\p{L}\p{N}_ -]`).ReplaceAllString(strings.ToLower(h[1]), "")
		names = append(names, strings.ReplaceAll(plain, " ", "-"))
	}
	return names
}
