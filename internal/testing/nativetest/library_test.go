//go:build native && linux && amd64

package nativetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/guest"
)

// The package recurses deeper than the shim has room for, and the outermost frames are those that explain a request.
func TestRequestCarriesItsFramesInALibrary(t *testing.T) {
	for extension, sources := range map[string]struct{ job, library string }{
		".rb": {"require_relative 'vendor/deep'\nstart", `require 'redis'
def descend(n) = n.zero? ? Redis.new.get('k') : descend(n - 1)
def start = descend(40)`},
		".php": {"<?php require __DIR__ . '/vendor/deep.php';\nstart();", `<?php $r = new Redis(); $r->connect(getenv('REDIS_HOST'));
function descend($n) { global $r; return $n ? descend($n - 1) : $r->get('k'); }
function start() { descend(40); }`},
	} {
		t.Run(extension, func(t *testing.T) {
			folder := t.TempDir()
			job, library := "job"+extension, "vendor/deep"+extension
			require.NoError(t, os.CopyFS(folder, fstest.MapFS{job: {Data: []byte(sources.job)}, library: {Data: []byte(sources.library)}}))
			requests := simulate(t, load(t, filepath.Join(folder, job)), alone).Requests
			last := requests[len(requests)-1]
			require.True(t, strings.HasPrefix(last.Text, "GET"), last.Text)
			require.Equal(t, []guest.Site{{File: filepath.Join(folder, job), Line: 2}}, last.Caller.Stack)
			frames := last.Caller.Library.Sites()
			require.NotEmpty(t, frames)
			require.Equal(t, guest.Site{File: filepath.Join(folder, library), Line: 3}, frames[len(frames)-1])
		})
	}
}
