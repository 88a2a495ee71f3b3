//go:build interpreters && linux

package scripttest

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// In each, one line of the user's runs a package's worker, which deletes its lock without a look at the owner.
var installedWorkers = map[string]fstest.MapFS{
	"job.py": {
		"job.py": {Data: []byte("import sys\nsys.path.append(sys.path[0] + '/site-packages')\nimport worker\nworker.run()")},
		"site-packages/worker.py": {Data: []byte(`import redis, time, uuid
r = redis.Redis()
def run():
    if r.set('lock', uuid.uuid4().hex, nx=True, ex=10):
        time.sleep(1)
        r.delete('lock')  # BUG
`)},
	},
	"job.js": {
		"job.js": {Data: []byte("require('worker').run();")},
		"node_modules/worker/index.js": {Data: []byte(`const r = new (require('ioredis'))();
exports.run = async () => {
  if (await r.set('lock', crypto.randomUUID(), 'EX', 10, 'NX')) {
    await new Promise(done => setTimeout(done, 1000));
    await r.del('lock'); // BUG
  }
  r.disconnect();
};`)},
	},
}

func TestFindingNamesTheLineInALibrary(t *testing.T) {
	for name, files := range installedWorkers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			require.NoError(t, os.CopyFS(folder, files))
			found := newest.test(t, fail, filepath.Join(folder, name), "--fail-fast", "--profile", "pauses").Findings[0]
			require.Equal(t, name, filepath.Base(found.File))
			require.NotNil(t, found.Library)
			require.Contains(t, sourceLine(t, found.Library.File, found.Library.Line), "BUG")
		})
	}
}
