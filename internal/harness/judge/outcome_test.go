package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/internal/harness/evidence"
)

// A poller that needs no lock may commit over a row of a later holder. That is no harm of its client's earlier work.
func TestDamageBelongsToTheTransactionThatCommits(t *testing.T) {
	at := func(second int) evidence.Moment {
		return evidence.Moment{At: time.Duration(second) * time.Second, Seq: second}
	}
	request := func(second int, effects ...evidence.Effect) *evidence.Request {
		return &evidence.Request{Client: "c1", Executed: at(second), Received: at(second + 1), Effects: effects}
	}
	protected := request(1, evidence.Effect{Kind: evidence.Write, Key: "outbox/1", Data: true, Declared: true})
	unprotected := request(5, evidence.Effect{Kind: evidence.Write, Key: "outbox/2", Data: true})
	first, second := request(3), request(7)
	log := &evidence.Log{Requests: []*evidence.Request{protected, first, unprotected, second}, Holds: []*evidence.Hold{{}}}
	run := &Run{Log: log, Baseline: &Baseline{}}
	harms := []check.Harm{{Kind: check.StaleWrite, Client: "c1", At: second.Executed.At}}

	protected.CommittedBy, unprotected.CommittedBy = second, second
	require.Equal(t, []DamagingWrite{{protected, true}}, damagingWrites(run, harms))

	protected.CommittedBy = first
	require.Empty(t, damagingWrites(run, harms))
}
