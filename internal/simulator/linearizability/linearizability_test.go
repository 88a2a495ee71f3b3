package linearizability_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/check"
	"locksim/history"
	"locksim/internal/simulator/linearizability"
	"locksim/tell"
)

// grants returns a history in which two clients are granted the lock in turn, once a second.
// It is linearizable exactly if ttl is at most a second.
func grants(count int32, ttl time.Duration) *history.History {
	h := &history.History{Stopped: history.Quiet}
	for n := int32(1); n <= count; n++ {
		h.End = time.Duration(n) * time.Second
		e := history.Event{At: h.End, Kind: history.Call, Verb: history.Acquire, Op: n, Grant: n, Lock: "job"}
		e.Who = []string{"c2", "<b>c1"}[n%2]
		h.Add(e)
		e.Kind, e.Outcome, e.Until = history.Return, history.OK, e.At+ttl
		h.Add(e)
	}
	return h
}

func TestCheck(t *testing.T) {
	for name, test := range map[string]struct {
		history *history.History
		promise check.Status
		want    linearizability.Result
	}{
		"grant at expiry":     {grants(2, time.Second), check.Kept, linearizability.Linearizable},
		"grant before expiry": {grants(2, time.Second+1), check.Broken, linearizability.NotLinearizable},
		"ambiguous history":   {grants(2, time.Second), check.Unknown, linearizability.Unknown},
		"over budget":         {grants(1<<15+1, time.Second), check.Kept, linearizability.Unknown},
		"no lock":             {grants(0, 0), check.None, linearizability.None},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := linearizability.Check(test.history, test.promise)
			require.NoError(t, err)
			require.Equal(t, test.want, got)
		})
	}
}

func TestDisagreementFailsThePage(t *testing.T) {
	for wrong, ttl := range map[check.Status]time.Duration{check.Kept: time.Minute, check.Broken: time.Second} {
		page := tell.NewPage(io.Discard, tell.Options{})
		page.Verdicts(grants(2, ttl), &check.Verdicts{Promise: check.Promise{Status: wrong}})
		require.ErrorIs(t, page.Err, linearizability.ErrDisagreement)
	}
}

func TestVisualizationEscapesNames(t *testing.T) {
	var page strings.Builder
	require.NoError(t, check.Visualize(&page, grants(2, time.Second), 100))
	require.Contains(t, page.String(), `"StateDescription":"held by \u0026lt;b\u0026gt;c1"`)
}

func TestUnfinishedCheckIsNotVisualized(t *testing.T) {
	require.ErrorContains(t, check.Visualize(io.Discard, grants(2, time.Second), 1), "exceeded its budget")
}
