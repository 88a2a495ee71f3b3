package passwords

import (
	"archive/zip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

const password = "s3/cr t"

func finds(env []string, commandLine ...string) bool {
	return slices.Contains(slices.Collect(Finder{}.Candidates("shop", commandLine, env)), password)
}

func TestPasswordInSettings(t *testing.T) {
	t.Chdir(t.TempDir())
	require.True(t, finds([]string{"DB=mongodb://shop:s3%2Fcr%20t@db/shop"}, "job"))
	require.True(t, finds([]string{"X=" + password}, "job"))
	require.True(t, finds(nil, "job", "-p", password))
	require.False(t, finds([]string{"X=other"}, "job"))
}

func TestPasswordInFiles(t *testing.T) {
	for _, c := range []struct {
		name, content string
		found         bool
	}{
		{"job.py", `MongoClient("mongodb://shop:s3%2Fcr+t@db")`, true},
		{"lib/db.js", "login(\n'shop',\n's3/cr t')", true},
		{"config/db.yaml", "password: s3/cr t\r\n", true},
		{".env", "A=1\nDB_PASS=\"s3\\u002fcr t\"", true},
		{"mounted/db", password + "\n", true},
		{"Job.class", "\xca\xfe\x01\x00\x04shop\x01\x00\x07s3/cr t\x0a\x00", true},
		{"node_modules/db.js", `password = "s3/cr t"`, false},
		{".hidden/db", password, false},
	} {
		t.Chdir(t.TempDir())
		require.NoError(t, os.CopyFS(".", fstest.MapFS{c.name: {Data: []byte(c.content)}}))
		require.Equal(t, c.found, finds(nil, "job.py"), c.name)
	}
}

func TestPasswordInArchive(t *testing.T) {
	var jar strings.Builder
	w := zip.NewWriter(&jar)
	require.NoError(t, w.AddFS(fstest.MapFS{"classes/application.properties": {Data: []byte("db.password=" + password)}}))
	require.NoError(t, w.Close())
	name := t.TempDir() + "/app.jar"
	require.NoError(t, os.WriteFile(name, []byte(jar.String()), 0o600))
	t.Chdir(t.TempDir())
	require.True(t, finds(nil, "java", "-jar", name))
	require.False(t, finds(nil, "java"))
}
