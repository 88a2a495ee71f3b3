package etcd_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/experiment"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/process"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/testreport"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
	"locksim/models/etcd"
	"locksim/trial"
)

// exitOnError ends the program, and not the test, when a fault breaks a connection.
type exitOnError struct{ *guesttest.Process }

func (p exitOnError) Errorf(format string, args ...any) { p.Log(fmt.Sprintf(format, args...)) }
func (p exitOnError) FailNow()                          { p.Exit(guest.Exit{Code: 1}) }

func TestDelayedWriteOutlastsALeaseThatAnotherMemberRenews(t *testing.T) {
	thorough.Only(t)
	program := guesttest.Program(func(p *guesttest.Process) {
		data, session := dial(exitOnError{p}, p, "n1"), dial(exitOnError{p}, p, "n2")
		lease := session.call("Lease/LeaseGrant", pb.Int(1, 3)).message.Int(2)
		if session.call("KV/Txn", ifMissing("lock")+thenPut(key("lock")+leased(lease))).message.Int(2) == 0 {
			return
		}
		keepalives, write := session.open("Lease/LeaseKeepAlive"), data.open("KV/Put")
		data.send(write, pair("a", p.Name()), true)
		for range 30 {
			p.Sleep(time.Second)
			session.send(keepalives, pb.Int(1, lease), false)
			session.receive(keepalives)
		}
		data.receive(write)
		session.call("Lease/LeaseRevoke", pb.Int(1, lease))
	})
	target := runner.Target{Program: process.Program{Path: "job", Runtime: program}, System: etcd.Etcd{}}
	report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Pauses})
	require.NoError(t, err)
	faults := testreport.New(report, testreport.Options{Replay: func(id string) string { return id }}).Faults
	i := slices.IndexFunc(faults, func(f testreport.Fault) bool { return f.ID == "late-request" })
	require.EqualValues(t, experiment.Overwritten, faults[i].Data)
}

func TestLockWithoutALeaseNeverExpires(t *testing.T) {
	thorough.Only(t)
	for _, hasLease := range []bool{false, true} {
		program := guesttest.Program(func(p *guesttest.Process) {
			c, lease := dial(exitOnError{p}, p, "n1"), int64(0)
			if hasLease {
				lease = c.call("Lease/LeaseGrant", pb.Int(1, 10)).message.Int(2)
			}
			if c.call("KV/Txn", ifMissing("lock")+thenPut(pair("lock", p.Name())+leased(lease))).message.Int(2) != 0 {
				c.call("KV/Put", pair("a", "1"))
				c.call("KV/DeleteRange", key("lock"))
			}
		})
		target := runner.Target{Program: process.Program{Path: "job", Runtime: program}, System: etcd.Etcd{}}
		report, err := explore.Test(t.Context(), target, explore.Options{Profile: experiment.Everyday})
		require.NoError(t, err)
		require.Equal(t, !hasLease, slices.ContainsFunc(report.Findings, func(f findings.Finding) bool { return f.Rule == "never-expires" }))
		require.Zero(t, report.Incomplete)
	}
}

func TestLeaseExpiresAfterAnIdleDay(t *testing.T) {
	spec, o := trial.Spec{System: etcd.Etcd{}, Horizon: 25 * time.Hour}, process.Options{Protocol: []string{"idle-cluster"}}
	var granted []bool
	wiretest.SimulateWith(t, spec, "", o, func(p *guesttest.Process) {
		for _, wait := range []time.Duration{0, 24 * time.Hour, 9 * time.Second, 2 * time.Second} {
			p.Sleep(wait)
			c := dial(t, p, "n1")
			lease := c.call("Lease/LeaseGrant", pb.Int(1, 10)).message.Int(2)
			granted = append(granted, c.call("KV/Txn", ifMissing("lock")+thenPut(key("lock")+leased(lease))).message.Bool(2))
		}
	})
	require.Equal(t, []bool{true, true, false, true}, granted)
}
