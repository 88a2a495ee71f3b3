package sqldb

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/sqldb/sqltext"
)

func TestWhatACallIsComparedWithDoesNotGrowWithTheRun(t *testing.T) {
	s := &Server{batches: batchIndex{}}
	users := s.writesTo(&Table{Name: "users", NaturalKeys: [][]string{{"mail"}}})
	call := func(client, lock string, keys ...string) *Call {
		return &Call{server: s, batch: lockBatch{keys: keys}, Request: &evidence.Request{Client: client, Hold: &evidence.Hold{Lock: lock}}}
	}
	for i := range 5000 {
		id := fmt.Sprint(i)
		c := call("c1", id, "hot", "hotter", id)
		users.addInsert(change{call: c, Report: Report{key: id, New: Row{"mail": []byte("user." + id + "@example.com")}}})
		s.batches.add(c)
	}
	require.Len(t, users.writers[mark{kind: insertedAny}], 3)
	require.Len(t, s.batches["hot"]["c1"], batchesPerKey)
	require.Len(t, users.byWord, 5000)

	require.True(t, users.hasRival(call("c2", "0"), mark{kind: insertedAny}))
	require.False(t, users.hasRival(call("c1", "0"), mark{kind: insertedAny}))
	require.True(t, call("c2", "0", "hotter", "hot").opposesRival())
	require.False(t, call("c2", "0", "hot", "hotter").opposesRival())
	insert := call("c2", "0")
	insert.identity = "INSERT INTO users VALUES ('user.17@example.com')"
	insert.Tokens = sqltext.Split(insert.identity)
	require.Equal(t, []string{"17"}, users.rowsRepeatedBy(insert))
}
