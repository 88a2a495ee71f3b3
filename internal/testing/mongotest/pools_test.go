//go:build mongodb

package mongotest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/mongodb/document"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/pinned"
)

// Each copy leases the account that has been idle for longest, so one rival alone never takes over a stale lease.
func TestLeaseInAPoolIsTakenOver(t *testing.T) {
	pinned.Only(t)
	const pool = `{"insert": "accounts", "$db": "shop", "documents": [{"_id": 1}, {"_id": 2}]}
{"insert": "uses", "$db": "shop", "documents": [{"_id": 1, "n": 0}, {"_id": 2, "n": 0}]}`
	for checksOwner, want := range map[bool][]string{true: nil, false: {rules.ReleasesForeignLock}} {
		job := guesttest.Program(func(p *guesttest.Process) {
			c := connect(p)
			account := document.Get[bson.D](c.send(`'findAndModify': 'accounts', 'sort': {'used': 1},
				'query': {'$or': [{'owner': null}, {'$expr': {'$lt': ['$used', {'$subtract': ['$$NOW', 30000]}]}}]},
				'update': [{'$set': {'owner': '%s', 'used': '$$NOW'}}]`, p.Name()), "value")
			if account == nil {
				return
			}
			filter := fmt.Sprintf(`'_id': %d`, document.Int(account, "_id"))
			uses := document.List(document.Get[bson.D](c.send(`'find': 'uses', 'filter': {%s}`, filter), "cursor"), "firstBatch")
			if p.Sleep(time.Second); len(uses) > 0 {
				c.send(`'update': 'uses', 'updates': [{'q': {%s}, 'u': {'$set': {'n': %d}}}]`, filter, document.Int(uses[0], "n")+1)
			}
			if checksOwner {
				filter += fmt.Sprintf(`, 'owner': '%s'`, p.Name())
			}
			c.send(`'update': 'accounts', 'updates': [{'q': {%s}, 'u': [{'$set': {'owner': null, 'used': '$$NOW'}}]}]`, filter)
		})
		result := test(t, targetOf(process.Program{Path: "job", Runtime: job}, pool), explore.Options{Profile: experiment.Pauses})
		var errors []string
		for _, f := range result.Findings {
			if f.Level == rules.Error {
				errors = append(errors, f.Rule)
			}
		}
		require.Equal(t, want, errors)
	}
}
