package outcome

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

func TestOrdersKeepApartWhatAQuietMomentSeparates(t *testing.T) {
	// Each operation is one request, from a step to a step.
	orders := func(spans ...[2]int) (all []string) {
		trace := &Trace{spec: &Spec{}}
		for i, span := range spans {
			q := &evidence.Request{Sent: evidence.Moment{Seq: span[0]}, Executed: evidence.Moment{Seq: span[1]}}
			process := &evidence.Process{Name: "abcde"[i : i+1]}
			trace.Operations = append(trace.Operations, &Operation{Process: process, Requests: []*evidence.Request{q}})
		}
		none := func(*Operation) bool { return false }
		for _, order := range (&comparison{Trace: trace, disturbed: none}).orders(none) {
			names := ""
			for _, o := range order {
				names += o.Client()
			}
			all = append(all, names)
		}
		return all
	}
	require.Equal(t, []string{"abc"}, orders([2]int{1, 2}, [2]int{3, 4}, [2]int{5, 6}))
	require.Equal(t, []string{"abc", "bac"}, orders([2]int{1, 3}, [2]int{2, 4}, [2]int{5, 6}))
	require.Len(t, orders([2]int{1, 6}, [2]int{2, 3}, [2]int{4, 5}), 3*2*1)
	require.Equal(t, []string{"abcde", "bacde", "bcade", "bcdae", "bcdea"},
		orders([2]int{1, 10}, [2]int{2, 3}, [2]int{4, 5}, [2]int{6, 7}, [2]int{8, 9}))
}
