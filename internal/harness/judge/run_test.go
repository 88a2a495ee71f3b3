package judge

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/history"
	"locksim/internal/fault"
	"locksim/internal/harness/evidence"
)

func at(second int) evidence.Moment {
	return evidence.Moment{At: time.Duration(second) * time.Second, Seq: second}
}

// pausedWriter returns a run in which c1 acquires at 1 s, is paused, and sends a
// protected write at 20 s.
func pausedWriter(ttl time.Duration, effect evidence.Effect) (*Run, *evidence.Hold) {
	claim := &evidence.Claim{Key: "lock", Request: &evidence.Request{Client: "c1", Executed: at(1)}}
	claim.SetTTL(time.Second, ttl)
	hold := &evidence.Hold{Client: "c1", From: at(1), Claims: []*evidence.Claim{claim}}
	write := &evidence.Request{Client: "c1", Shape: "write", Hold: hold, Sent: at(20), Executed: at(21), Received: at(22),
		Effects: []evidence.Effect{effect}}
	return &Run{
		Log:      &evidence.Log{Holds: []*evidence.Hold{hold}, Requests: []*evidence.Request{write}},
		Baseline: &Baseline{Protected: map[string]bool{"write": true}},
		Faults:   []history.Event{{Kind: history.Fault, Who: "c1", Value: fault.Pause("c1", fault.GC, 18*time.Second).String()}},
		End:      time.Minute,
	}, hold
}

func TestRefusedWriteShowsThatTheProgramStillHolds(t *testing.T) {
	t.Parallel()
	run, hold := pausedWriter(10*time.Second, evidence.Effect{Kind: evidence.Read})
	require.Equal(t, 20*time.Second, run.HeldUntil(hold))
	run.Requests = nil
	require.Equal(t, 11*time.Second, run.HeldUntil(hold))
}

func TestLostUpdateIsABugUnlessTheLockFailed(t *testing.T) {
	t.Parallel()
	outdated := evidence.Effect{Kind: evidence.Write, Data: true, Basis: &evidence.Basis{Read: &evidence.Request{}, Outdated: true}}
	for ttl, violations := range map[time.Duration]int{time.Minute: 1, 10 * time.Second: 0} {
		run, hold := pausedWriter(ttl, outdated)
		hold.To = at(23)
		hold.Granted = true
		require.Len(t, slices.DeleteFunc(Judge(run), func(h Harm) bool { return !h.IsFinding() }), violations, ttl)
	}
}
