//go:build mongodb

package mongotest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/testreport"
	"locksim/internal/simulator/database"
	"locksim/internal/testing/pinned"
	"locksim/internal/testing/simruntest"
	"locksim/models/redis"
)

func threeDatabases(t *testing.T) []database.Resource {
	sql, err := os.ReadFile("testdata/three.sql")
	require.NoError(t, err)
	return []database.Resource{database.MySQL{Schema: string(sql)}, database.Postgres{Schema: string(sql)}, database.MongoDB{}}
}

// If the tables were confused, the read of PostgreSQL's count under the lease would hide the early one of MySQL's.
func TestEqualTablesOnTwoServers(t *testing.T) {
	target := harness.Deployment{System: redis.SetNX{}, Databases: threeDatabases(t)}.Target(load(t, "testdata/three.py", process.Options{}))
	bug := target
	bug.Program.Env = []string{"BUG=1"}
	bug.Program.Lock, bug.Program.Data = []string{"lease:turns/job"}, []string{"counts/*"}
	r := test(t, bug, explore.Options{Profile: experiment.Everyday, FailFast: true})
	simruntest.RequireFinding(t, r, "lost-update", "early = run")
	require.Equal(t, []string{"lease:turns@postgres/job"}, r.Lock.Keys)
	require.Equal(t, []string{"counts@postgres/1", "counts@mysql/1"}, r.Lock.Data)
	t.Run("twin", func(t *testing.T) {
		pinned.Only(t)
		simruntest.RequireTwin(t, test(t, target, explore.Options{Profile: experiment.Pauses}))
	})
}

func TestInvariantGoesToTheServerThatCanAnswerIt(t *testing.T) {
	const postgres, mysql = "SELECT n::int >= 0 FROM counts", "SELECT `n` >= 0 FROM counts"
	placed, err := harness.PlaceInvariants(threeDatabases(t), []string{postgres, mysql})
	require.NoError(t, err)
	require.Equal(t, map[string][]string{"postgres": {postgres}, "mysql": {mysql}}, placed)
	for query, want := range map[string]string{
		"SELECT n >= 0 FROM counts":  "fits mysql and postgres: want the server before it",
		"SELECT n >= 0 FROM missing": "fits no database",
	} {
		_, err := harness.PlaceInvariants(threeDatabases(t), []string{query})
		require.ErrorContains(t, err, want)
	}
}

func TestProgramMigratesThreeDatabases(t *testing.T) {
	pinned.Only(t)
	saved := filepath.Join(t.TempDir(), "run.yaml")
	shown := simruntest.Text(t, simruntest.Fail, "three.py --postgres empty --mysql empty --mongodb --env BUG=1 "+
		"--invariant 'SELECT `n` >= 0 FROM counts' --profile everyday --fail-fast --show lost-update --save "+saved+" -- migrate")
	code, replayed, stderr := simruntest.Simrun(t, "run", saved)
	require.Equal(t, simruntest.Pass, code, stderr)
	for _, text := range []string{shown, replayed} {
		require.Contains(t, text, "counts@mysql/1")
	}
}

func TestPasswordThatTheProgramComputes(t *testing.T) {
	pinned.Only(t)
	path := filepath.Join(t.TempDir(), "job.py")
	const job = `import pymongo
pymongo.MongoClient(username="clerk", password="ab" * 3).shop.c.update_one({"_id": 1}, {"$inc": {"n": 1}})`
	require.NoError(t, os.WriteFile(path, []byte(job), 0o600))
	target, options := targetOf(load(t, path, process.Options{}), schema), explore.Options{Profile: experiment.Pauses}
	r := test(t, target, options)
	require.Equal(t, testreport.Inconclusive, r.Status)
	require.Contains(t, simruntest.Describe(r), "--env MONGODB_PASSWORD=")
	target.Program.Env = []string{"MONGODB_PASSWORD=ab" + "abab"}
	require.NotContains(t, simruntest.Describe(test(t, target, options)), "password")
}
