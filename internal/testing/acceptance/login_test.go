package acceptance

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/pinned"
)

func TestLockBehindALogin(t *testing.T) {
	pinned.Only(t) // The suite of the applications has a login, and a service in Go.
	t.Parallel()
	const flags = "--request login/pay.http --profile pauses --env PASSWORD="
	testProgram(t, 1, "./login", flags+"right --fail-fast").requireBug(t, "releases-foreign-lock", "plain-delete")
	require.Equal(t, []string{"lock:7"}, testProgram(t, 0, "./login", flags+"right --env RELEASE=checked").Lock.Keys)
	refused := testProgram(t, 3, "./login", flags+"wrong --env RELEASE=checked")
	require.Equal(t, "without any fault it gets 401 Unauthorized", refused.NotTested[0].Reason)

	saved := filepath.Join(t.TempDir(), "saved.txt")
	simrun(t, 1, append(strings.Fields("test ./login "+flags+"right --fail-fast --show releases-foreign-lock --save"), saved)...)
	replay := simrun(t, 0, "run", saved, "--format", "json")
	require.Contains(t, replay, `"kind":"wrong-release"`)
	require.Equal(t, replay, simrun(t, 0, "run", saved, "--format", "json"))
}
