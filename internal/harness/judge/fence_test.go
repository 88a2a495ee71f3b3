package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

func TestIncrementIsAFenceOnlyIfALaterRequestCanCheckIt(t *testing.T) {
	hold := &evidence.Hold{}
	write := func(text, key string, others ...evidence.Effect) *evidence.Request {
		effects := append(others, evidence.Effect{Kind: evidence.Write, Key: key, Data: true})
		return &evidence.Request{Text: text, Keys: []string{key}, Hold: hold, Effects: effects}
	}
	increment := write("INCR n", "n")
	increment.Reply, increment.Effects[0].Relative = "1", true
	for later, want := range map[*evidence.Request]bool{
		write("EVAL fenced 1", "doc"): true,
		write("EVAL checks n", "doc", evidence.Effect{Kind: evidence.Read, Key: "n"}):      true,
		write("EVAL swap new paid", "state"):                                               false,
		write("SET done 1 NX", "done", evidence.Effect{Kind: evidence.Grant, Key: "done"}): false,
	} {
		solo := &Run{Log: &evidence.Log{Requests: []*evidence.Request{increment, later}}}
		require.Equal(t, want, solo.mayRaiseFence(increment), later.Text)
	}
	solo := &Run{Log: &evidence.Log{Requests: []*evidence.Request{increment, write("UPDATE orders SET paid = 1 WHERE paid = 0", "orders")}}}
	for reply, valueless := range map[string]bool{"UPDATE 1": true, "7, 1": false} {
		increment.Reply, increment.Valueless = reply, valueless
		require.Equal(t, !valueless, solo.mayRaiseFence(increment), reply)
	}
}
