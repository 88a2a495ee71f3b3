package kubernetes_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/trial"
)

func TestHolderThatNeedsTheLastSecondIsListed(t *testing.T) {
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	options := process.Options{Lock: evidence.Patterns{"lease/*"}, Unmarked: true}
	for _, test := range []struct {
		seconds              int
		work                 time.Duration
		next, schedule, want string
	}{
		{seconds: 2, work: 1500 * time.Millisecond, want: "whole seconds"},
		{seconds: 15, work: 14500 * time.Millisecond, next: "a", want: "whole seconds"},
		{seconds: 2, work: 500 * time.Millisecond},
		{seconds: 15, work: 10 * time.Second, next: "a"},
		{seconds: 15, work: 14500 * time.Millisecond, schedule: "at 5s partition c1|n1 1s"},
	} {
		wiretest.RequireListed(t, test.want, wiretest.SimulateWith(t, servers, test.schedule, options, func(p *guesttest.Process) {
			created := send(p, "POST", leases, strings.Replace(lease("a", ""), ":2,", fmt.Sprintf(":%d,", test.seconds), 1))
			p.Sleep(test.work)
			send(p, "PUT", job, lease(test.next, created))
		}))
	}
}
