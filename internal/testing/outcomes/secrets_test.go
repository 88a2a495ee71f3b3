//go:build outcomes

package outcomes

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/testing/simruntest"
)

func TestRecordedCredentialsStayOutOfReports(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	in := func(name string) string { return filepath.Join(folder, name) }
	read := func(name string) string {
		text, err := os.ReadFile(in(name))
		require.NoError(t, err)
		return string(text)
	}
	require.NoError(t, os.WriteFile(in("api.json"), []byte(`{"item": [{"request": {"method": "POST",
		"url": "localhost:81/pay?q={{q}}", "auth": {"type": "bearer", "bearer": {"token": "zqzq_live_wxwx_7_jkjkjkjkjkjk"}}}}]}`), 0o600))
	require.NoError(t, os.WriteFile(in("env.json"), []byte(`{"values": [{"key": "q", "value": "zqzq<wxwx", "type": "secret"}]}`), 0o600))
	const leak = "zqzq|wxwx|jkjk"
	check := func(args ...string) {
		files := []string{"html", "svg", "porcupine", "junit", "sarif"}
		for _, name := range files {
			args = append(args, "--"+name, in(name))
		}
		code, stdout, stderr := simruntest.Simrun(t, args...)
		require.Equal(t, 1, code, stdout+stderr)
		require.Contains(t, stdout, "lock:[hidden-")
		assert.NotRegexp(t, leak, stdout+stderr)
		for _, name := range files {
			assert.NotRegexp(t, leak, read(name), name)
		}
	}
	test := []string{"test", "races/tokens.js", "--race", in("api.json"), "--env-file", in("env.json")}
	check(append(test, "--fail-fast", "--format", "json")...)
	check(append(test, "--fail-fast", "--show", "releases-foreign-lock", "--save", in("run"))...)
	require.Regexp(t, leak, read("run"))
	for _, shard := range []string{"1/2", "2/2"} {
		_, stdout, stderr := simruntest.Simrun(t, append(test, "--budget", "40", "--shard", shard, "--out", in("parts"))...)
		require.NotRegexp(t, leak, stdout+stderr)
	}
	check("merge", in("parts"))
	check("merge", in("parts"), "--verbose")
}
