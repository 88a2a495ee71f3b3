package main

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/thorough"
	"locksim/models"
	"locksim/models/catalog"
	"locksim/scenarios"
)

// TestSite: the pages of two locks and two runs are there, and every link leads to something.
func TestSite(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	dir := t.TempDir()
	s := &site{app: &app{err: io.Discard}, ctx: t.Context(), dir: dir}
	defer s.desk.lab.close()
	systems := slices.DeleteFunc(catalog.Systems(), func(e catalog.Entry[models.System]) bool { return e.Name != "lease" && e.Name != "redis" })
	require.NoError(t, s.write(systems, []*scenarios.Scenario{scenarios.Find("gc-pause"), scenarios.Find("lock-messages")}))

	links := 0
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NotRegexp(t, `(src|href)="(https?:)?//`, string(text), "a site asks no other")
		for _, m := range regexp.MustCompile(`<a href="([^"]*)"`).FindAllStringSubmatch(string(text), -1) {
			file, anchor, _ := strings.Cut(m[1], "#")
			if file == "" {
				file = filepath.Base(path)
			}
			to, err := os.ReadFile(filepath.Join(filepath.Dir(path), file))
			require.NoError(t, err)
			require.Contains(t, string(to), `id="`+anchor, m[1])
			links++
		}
		return nil
	}))
	require.Greater(t, links, 20)
}
