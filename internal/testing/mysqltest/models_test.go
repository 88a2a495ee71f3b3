//go:build mysql

package mysqltest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/testing/guesttest"
	"locksim/trial"
)

// recipe is a lock as a model and as the statements that the model stands for.
type recipe struct {
	system string
	// acquire holds statements, of which the last returns 1 if it succeeds.
	acquire []string
	release string
}

var recipes = map[string]recipe{
	"GET_LOCK":             {"advisory: {dialect: mysql}", []string{"SELECT GET_LOCK('doc', 0)"}, "SELECT RELEASE_LOCK('doc')"},
	"GET_LOCK with a wait": {"advisory: {dialect: mysql, wait: 6s}", []string{"SELECT GET_LOCK('doc', 6)"}, "SELECT RELEASE_LOCK('doc')"},
	"GET_LOCK with wait_timeout": {"advisory: {dialect: mysql, wait: 6s, idle-timeout: 7s}",
		[]string{"SET wait_timeout = 7", "SELECT GET_LOCK('doc', 6)"}, "SELECT RELEASE_LOCK('doc')"},
	"lease table": {"lease-table: {dialect: mysql, row: exists, ttl: 10s}",
		[]string{"UPDATE leases SET owner = 'NAME', expires_at = NOW(3) + INTERVAL 10 SECOND WHERE name = 'doc' AND expires_at < NOW(3)"},
		"UPDATE leases SET owner = NULL, expires_at = '2000-01-01' WHERE name = 'doc' AND owner = 'NAME'"},
	"FOR UPDATE":  {"row: {dialect: mysql}", []string{"BEGIN", "SELECT id FROM jobs FOR UPDATE"}, "COMMIT"},
	"SKIP LOCKED": {"row: {dialect: mysql, by: skip-locked}", []string{"BEGIN", "SELECT id FROM jobs FOR UPDATE SKIP LOCKED"}, "COMMIT"},
}

// Each client works for 4.5 s if it gets the lock.
var starts = []time.Duration{time.Second, 2 * time.Second, 3200 * time.Millisecond, 8 * time.Second, 13 * time.Second, 25 * time.Second}

var schedules = []string{
	"at 1h kill c1",
	"at 1500ms kill c1", "at 2500ms kill c2", "at 4s kill c1",
	"at 1500ms pause c1 gc 8s", "at 1500ms pause c1 gc 90s", "at 2500ms pause c2 gc 9s",
	"at 1500ms reset c1 DB", "at 2500ms reset c2 DB", "at 4s reset c1 DB",
	"at 1500ms restart DB kill", "at 4s restart DB kill",
	"at 1500ms clock-step DB +9s", "at 1500ms clock-step DB -9s", "at 2500ms clock-step DB +9s", "at 2500ms clock-step DB -9s",
}

// The same schedule has to let the same clients acquire at the same times, to a quarter of a second.
func TestModelsAgreeWithTheServer(t *testing.T) {
	for name, r := range recipes {
		t.Run(name, func(t *testing.T) {
			outcomes := map[string]bool{}
			for _, schedule := range schedules {
				real := r.onServer(t, strings.ReplaceAll(schedule, "DB", "mysql"))
				assert.Equal(t, real, r.onModel(t, strings.ReplaceAll(schedule, "DB", "db")), schedule)
				outcomes[real] = true
			}
			require.Greater(t, len(outcomes), 2, "the faults have to matter")
		})
	}
}

func (r recipe) onServer(t *testing.T, schedule string) string {
	var grants []string
	program := guesttest.Program(func(p *guesttest.Process) {
		s, reply := connect(p), ""
		for _, sql := range r.acquire {
			reply = s.try("%s", strings.ReplaceAll(sql, "NAME", p.Name()))
		}
		if reply == "1" {
			grants = append(grants, grant(p.Name(), starts[p.Name()[1]-'1']+p.Monotonic()))
			p.Sleep(4500 * time.Millisecond)
			if release := strings.ReplaceAll(r.release, "NAME", p.Name()); s.try("%s", release) == notSent {
				connect(p).try("%s", release) // A pool replaces a broken connection.
			}
		}
	})
	c := runner.Case{Starts: starts, Horizon: 3 * time.Minute, Faults: guesttest.Schedule(t, schedule)}
	simulate(t, targetOf(t, process.Program{Path: "job", Runtime: program}, "testdata/schema.sql"), c, 0)
	return strings.Join(grants, " ")
}

func (r recipe) onModel(t *testing.T, schedule string) string {
	text := "system: {" + r.system + "}\nhorizon: 3m\nschedule: " + schedule + "\nclients:\n"
	for i, start := range starts {
		text += fmt.Sprintf("  c%d: until %v; try; work 4500ms; release\n", i+1, start)
	}
	spec, err := trial.Parse(text)
	require.NoError(t, err)
	result, err := trial.Run(spec)
	require.NoError(t, err)
	var grants []string
	for _, e := range result.History.Events {
		if e.Kind == history.Return && e.Verb == history.Acquire && e.Outcome == history.OK {
			grants = append(grants, grant(e.Who, e.At))
		}
	}
	return strings.Join(grants, " ")
}

func grant(client string, at time.Duration) string {
	return fmt.Sprint(client, "@", at.Round(time.Second/4))
}
