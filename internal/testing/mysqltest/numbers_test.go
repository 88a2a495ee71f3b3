//go:build mysql

package mysqltest

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/harness/runner"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
)

func TestNumberIsLoweredForOneRunUnlessAConstraintForbidsIt(t *testing.T) {
	service := guesttest.Program(func(p *guesttest.Process) {
		s := connect(p)
		p.Serve(":80", func(string) int {
			s.try("SELECT * FROM hall WHERE id = 'b'")
			return http.StatusOK
		})
	})
	db := database.MySQL{Schema: `CREATE TABLE hall (id varchar(9) PRIMARY KEY, seats int CHECK (seats > 2));
		INSERT INTO hall VALUES ('a', 9), ('b', 30);
		CREATE TRIGGER resize BEFORE UPDATE ON hall FOR EACH ROW SET NEW.seats = 99`}
	target := harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{Path: "service", Runtime: service})
	target.Program.Requests = []string{guesttest.Request("POST /book")}
	seats := func(lowered evidence.Number, to int) (read evidence.Number) {
		lowered.Value = to
		c := runner.Case{Starts: []time.Duration{0}, Horizon: time.Minute, Approach: runner.Approach{Presets: []evidence.Number{lowered}}}
		_, log := simulate(t, target, c, 0)
		for _, q := range log.Requests {
			for _, read = range q.Numbers {
				require.Equal(t, "seats", read.Column)
			}
		}
		return read
	}
	n := seats(evidence.Number{}, 0)
	require.Equal(t, []int{30, 5, 30}, []int{n.Value, seats(n, 5).Value, seats(n, 2).Value})
}
