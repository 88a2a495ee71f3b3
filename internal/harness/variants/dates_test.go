package variants

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/judge"
	"locksim/internal/harness/runner"
)

func TestOnlyAClientsEarlierInsertIsItsGate(t *testing.T) {
	const row = `{"id":1,"slot":"0000"}`
	write := func(client string, seq int, key string, old *string) *evidence.Request {
		return &evidence.Request{Client: client, Executed: evidence.Moment{Seq: seq},
			Changes: []evidence.Change{{Kind: evidence.Row, Key: key, Old: old, New: new(row)}}}
	}
	read := &evidence.Request{Client: "c1", Sent: evidence.Moment{Seq: 4}}
	log := &evidence.Log{Requests: []*evidence.Request{
		write("c1", 1, "runs/1", nil), write("c2", 2, "rivals/1", nil), write("c1", 3, "updated/1", new("{}")),
		read, write("c1", 5, "later/1", nil),
	}}
	require.Equal(t, []string{"runs/1" + row}, gatesBefore(&runner.Run{Run: &judge.Run{Log: log}}, read))
}
