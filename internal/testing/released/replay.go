package released

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// replay is what a saved run has to show. It leaves out the trace's hash, which holds only within one release.
type replay struct {
	events  int
	promise string
	// damage holds the kind and the client of each event.
	damage []string
}

// replays has the saved runs of 49d372e.
var replays = map[string]replay{
	"saved-request.txt": {87, "broken", []string{"wrong-release by c1", "lost-update by c2"}},
	"saved-native.txt":  {38, "broken", []string{"wrong-release by c1"}},
	"saved-mysql.txt":   {34, "none", []string{"lost-update by c2"}},
}

// RequireReplay requires that a saved run of 49d372e gives the verdicts that it gave then. The
// function simrun runs that command in a folder, requires the exit code 0, and returns the output.
func RequireReplay(t *testing.T, name string, simrun func(folder string, args ...string) string) {
	t.Helper()
	require.Contains(t, replays, name)
	var run struct {
		Events   int
		Verdicts struct {
			Promise struct{ Status string }
			Damage  struct {
				Events []struct{ Kind, Client string }
			}
		}
	}
	output := simrun(CopyOf(t, "49d372e"), "run", name, "--format", "json")
	require.NoError(t, json.Unmarshal([]byte(output), &run), output)
	got := replay{events: run.Events, promise: run.Verdicts.Promise.Status}
	for _, e := range run.Verdicts.Damage.Events {
		got.damage = append(got.damage, e.Kind+" by "+e.Client)
	}
	require.Equal(t, replays[name], got)
}
