package kubernetes_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/process"
	"locksim/internal/harness/rules"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/wiretest"
	"locksim/models/kubernetes"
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

// takingOverInSilence acquires a Lease that is free, or has kept its version for its duration. Stamp is what it stores beside its name.
func takingOverInSilence(stamp string) guesttest.Program {
	return func(p *guesttest.Process) {
		store := func(holder, basedOn string) string {
			format := `{"metadata":{"name":"job","resourceVersion":%q},"spec":{"holderIdentity":%q,"leaseDurationSeconds":10}}`
			body := fmt.Sprintf(format, field(basedOn, "metadata.resourceVersion").Str, holder)
			now := time.Unix(0, 0).Add(p.Wall()).UTC().Format("2006-01-02T15:04:05.000000Z")
			switch stamp {
			case "renewTime":
				body = strings.Replace(body, `"spec":{`, `"spec":{"renewTime":"`+now+`",`, 1)
			case "annotation":
				body = strings.Replace(body, `"metadata":{`, `"metadata":{"annotations":{"at":"`+now+`"},`, 1)
			}
			return send(p, "PUT", job, body)
		}
		seen, silence := "", 0
		for range 40 {
			current := send(p, "GET", job, "")
			if silence++; field(current, "metadata.resourceVersion").Str != seen {
				seen, silence = field(current, "metadata.resourceVersion").Str, 0
			}
			if field(current, "spec.holderIdentity").Str == "" || silence > 10 {
				if own := store(strings.Split(p.Name(), "-")[0], current); field(own, "spec").Exists() {
					recipe.Write(p)
					store("", own)
					return
				}
			}
			p.Sleep(time.Second)
		}
	}
}

func TestRestartedHolderHasToChangeItsLease(t *testing.T) {
	for stamp, isBug := range map[string]bool{"": true, "renewTime": false, "annotation": false} {
		target := harness.Deployment{System: kubernetes.LeaderElection{}}.Target(process.Program{Path: "job", Runtime: takingOverInSilence(stamp)})
		_, text := wiretest.Result(t, target)
		require.Equal(t, !isBug, strings.HasPrefix(text, "PASS"), text)
		require.Equal(t, isBug, strings.Contains(text, "That keeps the version"), text)
	}
}

func TestEarlyTakeoverAfterAFaultIsBlamedOnTheTaker(t *testing.T) {
	program := guesttest.Program(func(p *guesttest.Process) {
		store := func(holder, basedOn string) string {
			format := `{"metadata":{"name":"job","resourceVersion":%q},"spec":{"holderIdentity":%q,"renewTime":%q,"leaseDurationSeconds":10}}`
			now := time.Unix(0, 0).Add(p.Wall()).UTC().Format("2006-01-02T15:04:05.000000Z")
			return send(p, "PUT", job, fmt.Sprintf(format, field(basedOn, "metadata.resourceVersion").Str, holder, now))
		}
		for silence := 0; silence < 40; silence++ {
			current := send(p, "GET", job, "")
			if kind := field(current, "kind").Str; kind != "Lease" && field(current, "reason").Str != "NotFound" {
				silence = 11 // It takes an error for the end of the lease.
			} else if field(current, "spec.holderIdentity").Str == "" || silence > 10 {
				if own := store(p.Name(), current); field(own, "spec").Exists() {
					p.Log("lock: acquired job")
					p.Sleep(3 * time.Second)
					p.Log("lock: release job")
					store("", own)
					return
				}
			}
			p.Sleep(time.Second)
		}
	})
	report, err := explore.Test(t.Context(), *targetOf(program), explore.Options{Profile: "everyday"})
	require.NoError(t, err)
	found := report.FindingsOf(rules.OverlapAfterFault)
	require.NotEmpty(t, found)
	require.Regexp(t, `takes over a lease that has [\d.]+ s left`, found[0].Detail, found[0].Timeline)
}

func TestLeaseThatIsLeftToExpireAfterAReleaseMarkerIsListed(t *testing.T) {
	for _, releases := range []bool{false, true} {
		report, err := explore.Test(t.Context(), *targetOf(func(p *guesttest.Process) {
			if own := send(p, "POST", leases, lease(p.Name(), "")); field(own, "spec").Exists() {
				p.Log("lock: acquired job")
				p.Sleep(time.Second / 2)
				p.Log("lock: release job")
				if releases {
					send(p, "PUT", job, lease("", own))
				}
			}
		}), explore.Options{Profile: "contention"})
		require.NoError(t, err)
		require.Equal(t, !releases, strings.Contains(fmt.Sprint(report.Gaps), "none frees the lock"))
	}
}
