//go:build mysql

package mysqltest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
)

func TestDependenceOnTheOrderOfUnsortedRowsIsNamed(t *testing.T) {
	pinned.Only(t)
	db := database.MySQL{Schema: "CREATE TABLE postings (id serial PRIMARY KEY, amount int); INSERT INTO postings VALUES (1, 100)"}
	for order, named := range map[string]bool{"": true, "ORDER BY id": false} {
		job := guesttest.Program(func(p *guesttest.Process) {
			s := connect(p)
			if s.try("SELECT GET_LOCK('postings', 30)") == "1" {
				s.try("INSERT INTO postings (amount) VALUES (%s + 1)", s.try("SELECT amount FROM postings %s", order))
				s.try("SELECT RELEASE_LOCK('postings')")
			}
		})
		target := harness.Deployment{Databases: []database.Resource{db}}.Target(process.Program{Path: "job", Runtime: job})
		gaps := fmt.Sprint(test(t, target, "pauses", "").NotTested)
		require.Equal(t, named, strings.Contains(gaps, "without ORDER BY"), gaps)
	}
}
