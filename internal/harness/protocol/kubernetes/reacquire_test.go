package kubernetes_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
	"locksim/trial"
)

func TestLeaderMayAcquireItsOwnLeaseAgain(t *testing.T) {
	type step func(p *guesttest.Process, own string)
	renew := func(p *guesttest.Process, own string) { send(p, "PUT", job, lease("c1", own)) }
	read := func(p *guesttest.Process, _ string) { send(p, "GET", job, "") }
	wait := func(p *guesttest.Process, _ string) { p.Sleep(5 * time.Second) }
	servers := trial.Spec{System: targetOf(nil).System, Horizon: time.Minute}
	for name, c := range map[string]struct {
		steps           []step
		hasRival, holds bool
	}{
		"at once":                {steps: []step{read, renew}, holds: true},
		"after its duration":     {steps: []step{wait, renew, read}, holds: true},
		"without a request":      {},
		"without a write":        {steps: []step{wait, read}},
		"after a takeover":       {steps: []step{wait, renew}, hasRival: true},
		"long after its renewal": {steps: []step{renew, wait, read}, hasRival: true},
		"with a refused write":   {steps: []step{renew, wait, renew}},
	} {
		log := wiretest.SimulatePair(t, servers, func(p *guesttest.Process) {
			if p.Name() == "c2" {
				if p.Sleep(4 * time.Second); c.hasRival {
					send(p, "PUT", job, lease("c2", send(p, "GET", job, "")))
				}
				return
			}
			own := send(p, "POST", leases, lease("c1", ""))
			p.Log("lock: acquired job")
			p.Log("lock: release job")
			for _, s := range c.steps {
				s(p, own)
			}
			p.Log("lock: acquired job")
		})
		require.Len(t, log.Holds, 2, name)
		require.Equal(t, c.holds, log.Holds[1].Granted, name)
	}
}

// The silence comes later than any rival.
func TestLateRenewalDoesNotHideALapse(t *testing.T) {
	for silence, isBug := range map[time.Duration]bool{0: false, 5 * time.Second: true} {
		report, err := explore.Test(t.Context(), *targetOf(func(p *guesttest.Process) {
			p.Timeout = 200 * time.Millisecond
			own := send(p, "POST", leases, lease(p.Name(), ""))
			if !field(own, "spec").Exists() {
				return
			}
			p.Log("lock: acquired job")
			for round := 0; round < 45 && field(own, "spec").Exists(); round++ {
				if p.Sleep(500 * time.Millisecond); round == 40 {
					p.Sleep(silence)
				}
				own = send(p, "PUT", job, lease(p.Name(), own))
			}
			p.Log("lock: release job")
		}), explore.Options{Profile: "crashes", FailFast: true})
		require.NoError(t, err)
		require.Equal(t, isBug, len(report.FindingsOf(rules.OutlivesLease)) > 0)
	}
}
